# Redis 7.2 has reworded its refusals for lack of rights. These patterns fit the words of both versions.
s/\*NOPERM\*keys\*/*NOPERM*key*/
s/\*NOPERM\*channels\*/*NOPERM*channel*/
s/{NOPERM this user has no permissions to access one of the keys used as arguments}/{NOPERM *permissions to access * key*}/
s/assert_equal "This user has no permissions/assert_match "* has no permissions/
# Its scores have the fewest digits. Tcl gives them 17 again.
s/\(assert_equal \[lindex $aux $i\]\) \(\[r zm\?score zscoretest $i\]\)/\1 [expr {double(\2)}]/
# CONFIG sanity skips the protected settings by name. Orrery has one more.
s/^\( *\)socket-mark-id$/& backup-dir/
