<?php
// Uses the settings of phpredis or Laravel. clients.py describes the roles.
[, $name, $role] = $argv;

if ($name === 'laravel') {
    require 'Illuminate/Redis/autoload.php';
    require 'Illuminate/Container/autoload.php';
    require './laravel.php';
    $connections = ['default' => ['password' => getenv('HEXAD_PASSWORD')]];
    $manager = new Illuminate\Redis\RedisManager(new Illuminate\Container\Container(), 'phpredis', $connections);
    $manager->extend('phpredis', fn () => new HexadConnector());
} else {
    require './phpredis.php';
}

$note = fn ($number) => print "done $number\n";
while ($role !== 'write' || $line = trim(fgets(STDIN))) {
    try {
        $redis ??= isset($manager) ? $manager->connection() : connectToHexad();
        if ($role === 'listen') {
            $redis->subscribe([$name], isset($manager) ? $note : fn ($_, $channel, $number) => $note($number));
        } elseif ($role === 'block') {
            if ($popped = $redis->blpop("$name:new", 2)) {
                $note($popped[1]);
            }
        } elseif ($line === 'list') {
            echo 'ok ' . implode(' ', $redis->lrange($name, 0, -1)) . "\n";
        } else {
            $isStored = $redis->rpush($name, $line) && $redis->rpush("$name:new", $line);
            $redis->publish($name, $line);
            echo $isStored ? "ok\n" : "refused\n";
        }
    } catch (RedisException $fault) {
        echo json_encode($fault->getMessage()), "\n";
        $redis = null;
        if (isset($manager) && $role === 'listen') {
            $manager->purge();
        }
        usleep(100_000);
    }
}
