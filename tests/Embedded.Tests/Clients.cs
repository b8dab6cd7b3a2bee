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
        return await ConnectionMultiplexer.ConnectAsync(options);
    }

    /// <summary>Repeats a call until the client has found the new primary.</summary>
    /// <param name="call">The call.</param>
    /// <param name="standalone">
    /// A connection to several primary ports. It uses one, and skips a new choice if a connection fails while it is choosing.
    /// </param>
    internal static async Task<T> RetryAsync<T>(Func<Task<T>> call, ConnectionMultiplexer? standalone = null)
    {
        for (int tries = 0; ; tries++)
        {
            try
            {
                return await call();
            }
            catch (RedisException e) when (tries < 1000)
            {
                if (standalone is not null && e is RedisConnectionException && tries % 300 == 299) await standalone.ConfigureAsync();
                await Task.Delay(10);
            }
        }
    }
}
