# Sidekiq's jobs: performed by a real worker process, which loads this file too.

require 'sidekiq'
require 'sidekiq/api'

REDIS = { url: "redis://#{ENV.fetch('COMPAT_HOST')}:#{ENV.fetch('COMPAT_PORT')}/10" }.freeze
Sidekiq.configure_client { |config| config.redis = REDIS }
Sidekiq.configure_server do |config|
  config.redis = REDIS
  config.options[:poll_interval_average] = 0.2 # seconds between looks at what is due
end

# Leaves a note that it ran.
class Note
  include Sidekiq::Worker

  def perform(text)
    Sidekiq.redis { |redis| redis.rpush('notes', text) }
  end
end

# Fails until the switch is set.
class Fragile
  include Sidekiq::Worker
  sidekiq_options retry: 3

  def perform(text)
    Sidekiq.redis do |redis|
      raise 'the switch is off' unless redis.get('switch')

      redis.rpush('notes', text)
    end
  end
end

return if Sidekiq.server?

require "#{ENV.fetch('COMPAT_LIB')}/steps"

def notes
  Sidekiq.redis { |redis| redis.lrange('notes', 0, -1) }
end

def performed?(*texts)
  eventually { (texts - notes).empty? }
end

queue = Sidekiq::Queue.new

step 'queue/enqueue' do
  id = Note.perform_async('first')
  equal [queue.size, queue.first.jid, queue.first.args], [1, id, ['first']]
  equal Sidekiq::Queue.all.map(&:name), ['default']
end

step 'queue/bulk-and-delete' do
  ids = Sidekiq::Client.push_bulk('class' => Note, 'args' => (1..200).map { |i| ["bulk #{i}"] })
  equal [ids.size, queue.size], [200, 201]
  equal [queue.find_job(ids.last).delete, queue.size], [true, 200]
end

step 'scheduled/add-and-delete' do
  Note.perform_in(3600, 'much later')
  Note.perform_in(0.5, 'soon')
  scheduled = Sidekiq::ScheduledSet.new
  equal [scheduled.size, scheduled.map { |job| job.args.first }.sort], [2, ['much later', 'soon']]
  equal [scheduled.scan('much').first.delete, scheduled.size], [true, 1]
end

command = [RbConfig.ruby, Gem.bin_path('sidekiq', 'sidekiq'), '-r', File.expand_path(__FILE__), '-c', '5', '-t', '2']
worker = Process.spawn(*command, out: File::NULL)

step 'worker/perform' do
  performed?('first', *(1..199).map { |i| "bulk #{i}" })
  written = notes # read once, as the scheduled job may add its note at any time
  equal [written.uniq.size, written.include?('bulk 200')], [written.size, false]
  eventually { queue.size.zero? }
end

step 'worker/listed' do
  eventually { Sidekiq::ProcessSet.new.size == 1 }
  equal Sidekiq::ProcessSet.new.first['concurrency'], 5
end

step 'retry/fail-and-succeed' do
  Fragile.perform_async('mended')
  retries = Sidekiq::RetrySet.new
  eventually { retries.size == 1 }
  equal [retries.first['error_message'], retries.first['retry_count']], ['the switch is off', 0]
  Sidekiq.redis { |redis| redis.set('switch', 'on') }
  retries.first.retry
  performed?('mended')
  equal retries.size, 0
end

step 'retry/dead' do
  Sidekiq.redis { |redis| redis.del('switch') }
  Fragile.set(retry: 0).perform_async('hopeless')
  dead = Sidekiq::DeadSet.new
  eventually { dead.size == 1 }
  equal [dead.first.args, dead.clear, dead.size], [['hopeless'], 1, 0]
end

step('scheduled/perform') { performed?('soon') }

step 'stats/count' do
  Process.kill('TERM', worker) # what it counted is written at its end
  Process.wait(worker)
  stats = Sidekiq::Stats.new
  equal [stats.processed, stats.failed, stats.enqueued, stats.scheduled_size], [204, 2, 0, 0]
  equal Sidekiq::Stats::History.new(1).processed.values, [204]
end

step 'queue/clear' do
  Note.perform_async('nobody is there')
  queue.clear
  equal [queue.size, Sidekiq::Queue.all], [0, []]
end

done
