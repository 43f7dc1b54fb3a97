# frozen_string_literal: true

# adapter.rb TIMEOUT plain|cluster PORT...
require 'json'
require 'redis'

timeout, mode, *ports = ARGV
addresses = ports.map { |port| { host: '127.0.0.1', port: port.to_i } }
client = Redis.new(timeout: timeout.to_i, **(mode == 'plain' ? addresses.first : { cluster: addresses }))
methods = { 'connect' => client.method(:ping), 'set' => client.method(:set), 'get' => client.method(:get),
            'scan' => ->(pattern) { client.scan_each(match: pattern).to_a } }

$stdout.sync = true
$stdin.each_line do |line|
  method, *arguments = JSON.parse(line)
  puts JSON.generate(result: methods[method].call(*arguments))
rescue StandardError => e
  puts JSON.generate(error: e.message)
end
