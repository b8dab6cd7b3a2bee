<?php
// Typical use of Laravel's queue, with the prefix that an application named shop has by default: grouped_queue.php PORT.
declare(strict_types=1);

foreach (['Queue', 'Redis', 'Events'] as $part) {
    if (!extension_loaded('redis') || !stream_resolve_include_path("Illuminate/$part/autoload.php")) {
        echo "Laravel is not installed (run scripts/prepare libraries)\n";
        exit(77);
    }
    require_once "Illuminate/$part/autoload.php";
}

function expect(mixed $expected, mixed $actual): void
{
    if ($expected !== $actual) {
        throw new UnexpectedValueException(json_encode($actual) . ' instead of ' . json_encode($expected));
    }
}

$container = new Illuminate\Container\Container();
$redis = new Illuminate\Redis\RedisManager($container, 'phpredis', [
    'options' => ['prefix' => 'shop_database_'],
    'default' => ['host' => '127.0.0.1', 'port' => (int) $argv[1]],
]);
$queue = new Illuminate\Queue\RedisQueue($redis, 'default', 'default', 90);
$queue->setContainer($container);
$numberOf = fn (Illuminate\Queue\Jobs\RedisJob $job): int => $job->payload()['data'][0];

$queue->push('Note', [1]);
$queue->later(-1, 'Note', [2]);
$queue->later(3600, 'Note', [3]);
expect(3, $queue->size());
$first = $queue->pop();
expect(1, $numberOf($first));
$first->release(0);
foreach ([[2, 1], [1, 2]] as $numberAndAttempts) {
    $job = $queue->pop();
    expect($numberAndAttempts, [$numberOf($job), $job->attempts()]);
    $job->delete();
}
expect([null, 1, 1, 0], [$queue->pop(), $queue->size(), $queue->clear('default'), $queue->size()]);
