# redis-rb with TLS. See `run` for the arguments.
require "openssl"
require "redis"

cert, key, ca, port = ARGV
client = Redis.new(host: "127.0.0.1", port: port.to_i, ssl: true, ssl_params: {
  cert: OpenSSL::X509::Certificate.new(File.read(cert)), key: OpenSSL::PKey.read(File.read(key)), ca_file: ca
})
50.times do |i|
  value = "ruby#{i}" * 10_000
  client.set("key#{i}", value)
  abort "key#{i} has another value" unless client.get("key#{i}") == value
end
