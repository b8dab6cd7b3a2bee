# Sidekiq as run.py uses it: "ruby sidekiq_app.rb" enqueues, "sidekiq -r ./sidekiq_app.rb" works.
require 'json'
require 'sidekiq'

SETTINGS = JSON.parse(ENV.fetch('SETTINGS'))
sentinels = SETTINGS['sentinels'].map { |host, port| { host: host, port: port } }
connection =
  if sentinels.empty? then { url: "redis://#{SETTINGS['host']}:#{SETTINGS['port']}/#{SETTINGS['db']}" }
  else { url: "redis://mymaster/#{SETTINGS['db']}", sentinels: sentinels }
  end
Sidekiq.configure_client { |config| config.redis = connection }
Sidekiq.configure_server { |config| config.redis = connection }

class Note
  include Sidekiq::Worker

  def perform(number)
    File.write(SETTINGS['done'], "#{number}\n", mode: 'a')
  end
end

if $PROGRAM_NAME == __FILE__
  $stdout.sync = true
  $stdin.each_line do |line|
    Note.perform_async(line.to_i)
    puts 'ok'
  rescue StandardError => e
    puts e.inspect.lines.first
  end
end
