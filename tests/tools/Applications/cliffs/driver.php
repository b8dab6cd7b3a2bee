<?php
// Laravel's queue for run.py. Each client is a process.
declare(strict_types=1);

foreach (['Queue', 'Redis', 'Events'] as $part) {
    require_once "Illuminate/$part/autoload.php";
}

function perform(array $url, string $verb, int $count): void
{
    $container = new Illuminate\Container\Container();
    $redis = new Illuminate\Redis\RedisManager($container, 'phpredis', [
        'options' => ['prefix' => 'shop_database_'],
        'default' => ['host' => $url['host'], 'port' => $url['port'], 'password' => $url['pass']],
    ]);
    $queue = new Illuminate\Queue\RedisQueue($redis, 'default', 'default', 90);
    $queue->setContainer($container);
    for ($number = 0; $number < $count; $number++) {
        $verb === 'add' ? $queue->push('Note', [$number]) : $queue->pop()->delete();
        // The extension throws only for some errors.
        if ($error = $redis->connection()->client()->getLastError()) {
            throw new RuntimeException($error);
        }
    }
}

$clients = (int) $argv[3];
while ($line = fgets(STDIN)) {
    [$verb, $total] = explode(' ', trim($line));
    for ($client = 0; $client < $clients; $client++) {
        if (pcntl_fork() === 0) {
            perform(parse_url($argv[2]), $verb, (int) ceil((int) $total / $clients));
            exit(0);
        }
    }
    $hasFailed = false;
    while (pcntl_wait($status) > 0) {
        $hasFailed = $hasFailed || $status !== 0;
    }
    echo $hasFailed ? "failed\n" : "done\n";
}
