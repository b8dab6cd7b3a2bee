using System;
using System.Threading.Tasks;

using StackExchange.Redis;

namespace Hexad.Embedded.Tests;

/// <summary>Connections of StackExchange.Redis that notice a failover soon.</summary>
internal static class Clients
{
    internal static async Task<ConnectionMultiplexer> ConnectAsync(string configuration)
    {
        ConfigurationOptions options = ConfigurationOptions.Parse(configuration);
        options.BacklogPolicy = BacklogPolicy.FailFast;
        options.ReconnectRetryPolicy = new LinearRetry(100);
        options.AllowAdmin = true;
        ConnectionMultiplexer connection = await ConnectionMultiplexer.ConnectAsync(options);
        connection.ConnectionFailed += (_, _) => Task.Run(async () =>
        {
            while (!await connection.ReconfigureAsync("failover")) await Task.Delay(100);
        });
        return connection;
    }

    /// <summary>Repeats a call until the client has found the new primary.</summary>
    internal static async Task<T> RetryAsync<T>(Func<Task<T>> call)
    {
        for (int tries = 0; ; tries++)
        {
            try
            {
                return await call();
            }
            catch (RedisException) when (tries < 1000)
            {
                await Task.Delay(10);
            }
        }
    }
}
