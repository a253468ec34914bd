# Adds jobs to a queue of Sidekiq, and then works them off, ten at a time.
#   ruby sidekiq.rb PORT JOBS
# The process then becomes Sidekiq's worker, which loads this file again.

require 'sidekiq'

ENV['BENCH_PORT'], ENV['BENCH_JOBS'] = ARGV unless Sidekiq.server?
AT_A_TIME = 10
JOBS = Integer(ENV.fetch('BENCH_JOBS'))
Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::ERROR
Sidekiq.redis = { url: "redis://127.0.0.1:#{ENV.fetch('BENCH_PORT')}", size: AT_A_TIME + 5 }

# The last job ends the process.
class Mail
  include Sidekiq::Worker
  FINISHED = Thread::Queue.new

  def perform(text)
    exit!(true) if FINISHED.push(text).size == JOBS
  end
end

return if Sidekiq.server?

producers = Array.new(AT_A_TIME) do |first|
  Thread.new { (first...JOBS).step(AT_A_TIME) { Mail.perform_async('x' * 100) } }
end
producers.each(&:join)
exec RbConfig.ruby, Gem.bin_path('sidekiq', 'sidekiq'), '-r', File.expand_path(__FILE__), '-c', AT_A_TIME.to_s
