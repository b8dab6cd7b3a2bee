# Is appended to the settings of Sidekiq. clients.py describes the roles.
require 'sidekiq/api'
$stdout.sync = true

class Note
  include Sidekiq::Worker

  def perform(number)
    $stdout.write("done #{number}\n")
  end
end

unless Sidekiq.server?
  $stdin.each_line(chomp: true) do |line|
    if line == 'list'
      puts ['ok', *Sidekiq::Queue.new('kept').map { |job| job.args[0] }].join(' ')
    else
      %w[kept default].each { |queue| Note.set(queue: queue).perform_async(line.to_i) }
      puts 'ok'
    end
  rescue StandardError => e
    puts e.inspect.lines.first
  end
end
