using System;

namespace Hexad.Machines;

/// <summary>The versions that the printed settings need, and those with which tests/tools/Applications/connect has run them.</summary>
internal static class ClientVersions
{
    private const string Untested = "They are untested.";

    public static string Of(string client) => "These settings need " + client switch
    {
        "redis-cli" => "redis-cli 6 or later. They are tested with 7.",
        "redis-py" => "redis-py 6 or later. They are tested with 6 and 7.",
        "celery" => "Celery 5 with redis-py 6 or later. They are tested with Celery 5.6.",
        "rq" => "RQ 1.9 or later, with redis-py 6 or later. They are tested with RQ 1.9 and 2.4.",
        "ioredis" => "ioredis 5.4 or later. They are tested with 5.11 and 6.2.",
        "bullmq" => "BullMQ 5 or later, with ioredis 5.4 or later. They are tested with BullMQ 5.81 and 6.9.",
        "node-redis" => "node-redis 5.12 or later. They are tested with 5.12 and 6.4.",
        "sidekiq" => "Sidekiq 6.4 or later; from 7 on, with redis-client 0.17 or later. They are tested only with Sidekiq 6.4.",
        "go-redis" => "go-redis 9, in a release that has DialerRetries. Blocking reads and subscriptions are untested.",
        "stackexchange.redis" => "StackExchange.Redis 2.8 or later. They are tested with 2.8 and 3.4.",
        "lettuce" => $"Lettuce 6.3 or later, with netty-transport-native-epoll. {Untested}",
        "spring-boot" => $"Spring Boot 3.2 or later, with Lettuce and netty-transport-native-epoll. {Untested}",
        "jedis" => $"Jedis 5 or later. {Untested}",
        "phpredis" => "PHP 8, and phpredis 5.3 or later. They are tested only with phpredis 5.3.",
        "laravel" => "PHP 8, Laravel 8 or later, and phpredis 5.3 or later. They are tested only with Laravel 8.",
        "haproxy" => "HAProxy 2 or later. They are tested with 2.6.",
        _ => throw new ArgumentOutOfRangeException(nameof(client)),
    };
}
