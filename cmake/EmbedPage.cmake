# Writes the definition of PageFiles() (src/server/console/page_files.h).
#   cmake -DFILES=a.html,b.js -DOUTPUT=page_files.cpp -P EmbedPage.cmake
string(REPLACE "," ";" files ${FILES})
set(rows "")
foreach(path ${files})
  get_filename_component(name ${path} NAME)
  file(READ ${path} content)
  string(APPEND rows "      {\"${name}\", R\"embedded(${content})embedded\"},\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"server/console/page_files.h\"

std::span<const orrery::server::PageFile> orrery::server::PageFiles() {
  static constexpr PageFile kFiles[] = {
${rows}  };
  return kFiles;
}
")
