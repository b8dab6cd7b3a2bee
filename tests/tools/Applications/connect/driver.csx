// Is appended to the settings of StackExchange.Redis. clients.py describes the roles.
IDatabase database = connection.GetDatabase();
while (Console.ReadLine() is { } line)
{
    try
    {
        if (line != "list") await database.ListRightPushAsync("dotnet", line);
        Console.WriteLine(line == "list" ? $"ok {string.Join(' ', await database.ListRangeAsync("dotnet"))}" : "ok");
    }
    catch (Exception e) when (e is RedisException or TimeoutException or RedisCommandException or ObjectDisposedException)
    {
        Console.WriteLine(e.Message.ReplaceLineEndings(" "));
    }
}
