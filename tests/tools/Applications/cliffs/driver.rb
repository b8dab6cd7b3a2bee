# Sidekiq for run.py. Each client is a thread, which fetches as a worker does.
require 'sidekiq'
require 'sidekiq/fetch'

BULK = 200
_, url, clients = ARGV
clients = Integer(clients)
Redis.silence_deprecations = true
Sidekiq.redis = { url: url, size: clients + 5 }

def add(count)
  count.times.each_slice(BULK) { |numbers| Sidekiq::Client.push_bulk('class' => 'Note', 'args' => numbers.map { |number| [number] }) }
end

# Each job enqueues another, so single pushes meet too.
def work(count)
  fetch = Sidekiq::BasicFetch.new(queues: %w[urgent default], strict: true)
  count.times do |number|
    fetch.retrieve_work.acknowledge
    Sidekiq::Client.push('class' => 'Note', 'args' => [number])
  end
end

$stdout.sync = true
$stdin.each_line do |line|
  verb, total = line.split
  Array.new(clients) { Thread.new { send(verb, Integer(total).fdiv(clients).ceil) } }.each(&:join)
  puts 'done'
end
