using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>FUNCTION and FCALL.</summary>
public sealed class FunctionTests
{
    private const string Library =
        "#!lua name=lib\nredis.register_function('f', function(keys, args) return redis.call('SET', keys[1], args[1]) end)";
    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public FunctionTests() => _client = _node.Connect();

    [Fact]
    public void Functions_reply_as_on_a_real_server()
    {
        string differences = RecordedReplies.Compare(_client, "functions-7.0.15.tsv");
        Assert.True(differences.Length == 0, differences);
    }

    [Fact]
    public void Changes_of_libraries_and_the_writes_of_functions_are_repeated()
    {
        _node.Sink.Take();
        _client.Call("FUNCTION", "LOAD", Library);
        Assert.Equal($"FUNCTION LOAD {Library}", _node.Sink.Take());
        _client.Run("FCALL f 1 k v");
        Assert.Equal("SET k v", _node.Sink.Take());
        _client.Run("FUNCTION DELETE lib");
        _client.Run("FUNCTION FLUSH");
        Assert.Equal("FUNCTION DELETE lib | FUNCTION FLUSH", _node.Sink.Take());
    }

    [Fact]
    public void Of_functions_whose_names_differ_in_case_one_can_be_called()
    {
        const string Both = "#!lua name=l\nredis.register_function('f', function() return 1 end) "
            + "redis.register_function('F', function() end)";
        Assert.Equal("$1\r\nl\r\n", _client.Call("FUNCTION", "LOAD", Both));
        Assert.Equal(":1\r\n", _client.Run("FCALL F 0"));
        Assert.Equal("+OK\r\n", _client.Run("FUNCTION DELETE l"));
        Assert.Equal("-ERR Function not found\r\n", _client.Run("FCALL f 0"));
    }

    [Fact]
    public void What_was_dumped_can_be_restored()
    {
        _client.Call("FUNCTION", "LOAD", Library);
        string reply = _client.Run("FUNCTION DUMP");
        string payload = reply[(reply.IndexOf('\n') + 1)..^2];
        Assert.Equal("-ERR Library lib already exists\r\n", _client.Call("FUNCTION", "RESTORE", payload));
        Assert.Equal("+OK\r\n", _client.Call("FUNCTION", "RESTORE", payload, "REPLACE"));
        _client.Run("FUNCTION FLUSH");
        Assert.Equal("+OK\r\n", _client.Call("FUNCTION", "RESTORE", payload));
        Assert.Equal("+OK\r\n", _client.Run("FCALL f 1 k v"));
        Assert.Equal("+OK\r\n", _client.Call("FUNCTION", "RESTORE", payload, "FLUSH"));
        Assert.Contains("number_of_functions:1\r\nnumber_of_libraries:1\r\n", _client.Run("INFO memory"));
    }

    [Fact]
    public void A_restore_that_fails_changes_nothing()
    {
        _client.Call("FUNCTION", "LOAD", Library);
        _client.Call("FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('a', function() end)");
        string reply = _client.Run("FUNCTION DUMP");
        string payload = reply[(reply.IndexOf('\n') + 1)..^2];
        _client.Run("FUNCTION FLUSH");
        _client.Call("FUNCTION", "LOAD", "#!lua name=other\nredis.register_function('f', function() end)");
        Assert.Equal("-ERR Function f already exists\r\n", _client.Call("FUNCTION", "RESTORE", payload));
        Assert.Equal("-ERR Function not found\r\n", _client.Run("FCALL a 0"));
    }

    [Fact]
    public void A_function_that_has_kept_the_table_of_its_library_registers_nothing()
    {
        _client.Call("FUNCTION", "LOAD",
            "#!lua name=lib\nlocal kept = redis\nredis.register_function('f', function() kept.register_function('g', function() end) end)");
        Assert.StartsWith("-ERR redis.register_function can only be called on FUNCTION LOAD command", _client.Run("FCALL f 0"));
        Assert.Equal("-ERR Function not found\r\n", _client.Run("FCALL g 0"));
    }

    [Fact]
    public void What_functions_keep_in_their_variables_counts_as_memory()
    {
        _client.Call("FUNCTION", "LOAD",
            "#!lua name=l\nlocal kept = {} redis.register_function('keep', function() kept[#kept + 1] = ('x'):rep(1e6) return #kept end)");
        for (int i = 0; i < 10; i++) _client.Run("FCALL keep 0");
        Assert.Matches("used_memory_vm_functions:1\\d{7}\r\n", _client.Run("INFO memory"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_a_deleted_library_has_kept_is_not_counted(bool hasOther)
    {
        if (hasOther) _client.Call("FUNCTION", "LOAD", "#!lua name=other\nredis.register_function('f', function() end)");
        _client.Call("FUNCTION", "LOAD", "#!lua name=l\nlocal s redis.register_function('keep', function() s = ('x'):rep(1e7) end)");
        _client.Run("FCALL keep 0");
        Assert.Matches("used_memory_vm_functions:1\\d{7}\r\n", _client.Run("INFO memory"));
        _client.Run("FUNCTION DELETE l");
        Assert.Matches("used_memory_vm_functions:\\d{1,6}\r\n", _client.Run("INFO memory"));
    }

    [Fact]
    public void A_library_that_does_not_end_is_stopped()
    {
        _node.Host.TickNs = 1_000_000;
        Assert.Equal("-ERR Error registering functions: ERR FUNCTION LOAD timeout\r\n",
            _client.Call("FUNCTION", "LOAD", "#!lua name=lib\nwhile true do end"));
        Assert.Equal("*0\r\n", _client.Run("FUNCTION LIST"));
    }

    [Fact]
    public void Function_stats_and_fcall_ro_follow_the_flags()
    {
        _client.Call("FUNCTION", "LOAD",
            "#!lua name=lib\nredis.register_function{function_name='r', callback=function(keys) return redis.call('GET', keys[1]) end, " +
                "flags={'no-writes'}}");
        Assert.Equal("$-1\r\n", _client.Run("FCALL_RO r 1 k"));
        Assert.Contains("libraries_count\r\n:1\r\n", _client.Run("FUNCTION STATS"));
    }
}
