// phpredis follows no failover by itself, and its class RedisSentinel takes no CA before version 6. So the settings ask the sentinels.
using System;

namespace Hexad.Machines;

/// <summary>Source code that connects phpredis, alone or in Laravel.</summary>
internal static class PhpSettings
{
    public static string PhpRedis(ClientTarget target) => $$"""
        <?php
        // After a RedisException, call connectToHexad() again. Keep blocking calls, such as BLPOP, shorter than read_timeout.
        // That timeout also ends a subscription without messages, so publish a heartbeat.
        function connectToHexad(): Redis
        {
            return openHexad(findHexad({{Password(target, $"getenv('{ClientTarget.PasswordVariable}')")}}));
        }

        {{Lookup(target)}}
        """;

    public static string Laravel(ClientTarget target) => $$"""
        <?php
        // Require this file once, and add this to the method register() of a service provider:
        //     $this->app->resolving('redis', fn ($redis) => $redis->extend('phpredis', fn () => new HexadConnector()));
        // In config/database.php, give each connection 'password' => env('{{ClientTarget.PasswordVariable}}').
        // Keep block_for shorter than read_timeout. That timeout also ends a subscription without messages, so publish a heartbeat.
        // After a RedisException in a subscription, call Redis::purge() and subscribe again.
        class HexadConnector extends Illuminate\Redis\Connectors\PhpRedisConnector
        {
            protected function createClient(array $config)
            {
                return parent::createClient(findHexad({{Password(target, "$config['password']")}}) + $config);
            }
        }

        {{Lookup(target)}}
        """;

    private static string Lookup(ClientTarget target) => $$"""
        function findHexad(string $password): array
        {
            $scheme = '{{(target.Ports.PrefersTls ? "tls" : "tcp")}}://';
            $at = fn ($host, $port, $seconds) => [
                'host' => $scheme . $host, 'port' => (int) $port, 'timeout' => 1, 'read_timeout' => $seconds,
                'password' => [{{Literal(target.User)}}, $password],
                'context' => [{{target.IfTls($"'stream' => ['cafile' => {Literal(target.AuthorityFile)}]")}}],
            ];
            $failure = null;
            foreach ([{{target.Sentinels(static at => $"[{Literal(at.Host)}, {at.Port}]")}}] as [$host, $port]) {
                try {
                    $sentinel = openHexad($at($host, $port, 1));
                    $primary = $sentinel->rawCommand('SENTINEL', 'get-master-addr-by-name', {{Literal(target.View.MasterName)}});
                    if ($primary) {
                        return $at($primary[0], $primary[1], 10);
                    }
                } catch (RedisException | ErrorException $failure) {
                    continue;
                }
            }
            throw new RedisException('No sentinel names a primary', 0, $failure);
        }

        function openHexad(array $at): Redis
        {
            $redis = new Redis();
            $redis->connect($at['host'], $at['port'], $at['timeout'], null, 0, $at['read_timeout'], $at['context']);
            $redis->auth($at['password']);
            return $redis;
        }
        """;

    private static string Password(ClientTarget target, string expression) => target.Password is { } shown ? Literal(shown) : expression;

    private static string Literal(string text) =>
        $"'{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", @"\'", StringComparison.Ordinal)}'";
}
