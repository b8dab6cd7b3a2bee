// Is appended to the settings of StackExchange.Redis. clients.py describes the roles.
IDatabase database = connection.GetDatabase();
RedisChannel channel = RedisChannel.Literal("dotnet");
// The library keeps this subscription even if it is not connected yet.
if (args[1] == "listen")
    connection.GetSubscriber().Subscribe(channel, (_, number) => Console.WriteLine($"done {number}"), CommandFlags.FireAndForget);
while (Console.ReadLine() is { } line)
{
    try
    {
        if (line != "list") await Task.WhenAll(database.ListRightPushAsync("dotnet", line), database.PublishAsync(channel, line));
        Console.WriteLine(line == "list" ? $"ok {string.Join(' ', await database.ListRangeAsync("dotnet"))}" : "ok");
    }
    catch (Exception e) when (e is RedisException or TimeoutException or RedisCommandException or ObjectDisposedException)
    {
        Console.WriteLine(e.Message.ReplaceLineEndings(" "));
    }
}
