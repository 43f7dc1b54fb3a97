# frozen_string_literal: true

# Runs inside a Sidekiq server, and offers the queue calls of ../contracts.py through the node at $PORT.
require 'json'
require 'sidekiq/api'

DONE = Thread::Queue.new

class RecordJob
  include Sidekiq::Worker

  def perform(job)
    DONE << job
  end
end

module Calls
  def self.push(job, delayed)
    delayed ? RecordJob.perform_in(0.05, job) : RecordJob.perform_async(job)
  end

  def self.work
    raise 'no heartbeat has registered a process' if Sidekiq::Stats.new.processes_size.zero?

    Array.new(DONE.size) { DONE.pop }
  end
end

def answer(line)
  { result: Calls.public_send(*JSON.parse(line)) }
rescue StandardError => e
  { error: e.message }
end

Redis.silence_deprecations = true
$stdout.sync = true
Sidekiq.configure_server do |config|
  config.logger = Sidekiq::Logger.new($stderr, level: :warn)
  config.redis = { url: "redis://127.0.0.1:#{ENV.fetch('PORT')}" }
  config.options[:poll_interval_average] = 0.2
  config.on(:heartbeat) { $server ||= Thread.new { $stdin.each_line { |line| puts JSON.generate(answer(line)) } } }
end
