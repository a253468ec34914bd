# Sidekiq with the option `sentinels`, as run-sentinel describes. A real worker process loads this file too.

require 'sidekiq'

Redis.silence_deprecations = true if Redis.respond_to?(:silence_deprecations=)

REDIS = {
  url: 'redis://mymaster/0',
  role: :master,
  sentinels: ENV.fetch('COMPAT_SENTINELS').split.map { _1.split(':') }.map { |host, port| { host: host, port: port.to_i } }
}.freeze
Sidekiq.configure_client { |config| config.redis = REDIS }
Sidekiq.configure_server { |config| config.redis = REDIS }

# Leaves a note that it ran.
class Note
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |redis| redis.sadd('notes', [number]) }
  end
end

return if Sidekiq.server?

def perform(numbers)
  numbers.each { |number| Note.perform_async(number) }
  sleep 0.01 until Sidekiq.redis { |redis| redis.scard('notes') } == numbers.last
end

$stdout.sync = true
command = [RbConfig.ruby, Gem.bin_path('sidekiq', 'sidekiq'), '-r', File.expand_path(__FILE__), '-c', '5', '-t', '2']
worker = Process.spawn(*command, in: File::NULL, out: File::NULL)
begin
  require 'timeout'
  Timeout.timeout(100) do
    perform(1..200)
    puts 'working'
    $stdin.gets
    began = Time.now
    perform(201..400)
    puts "400 jobs, the last 200 within #{((Time.now - began) * 1000).round} ms"
  end
ensure
  Process.kill('KILL', worker)
  Process.wait(worker)
end
