using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Engine;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// The base of an append-only file, as an RDB file or as commands: a node that starts with it loads it, or ends and logs where it is
/// damaged.
/// </summary>
internal sealed class StartTarget : FuzzTarget
{
    private const string Folder = "appendonlydir/";

    public override string Name => "start";

    protected override string SeedFolder => "rdb";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        var files = new Dictionary<string, byte[]>
        {
            [Folder + "appendonly.aof.manifest"] = "file base seq 1 type b\nfile last seq 1 type i\n"u8.ToArray(),
            [Folder + "base"] = bytes.ToArray(),
            [Folder + "last"] = [],
        };
        var host = new QuietNode(files, appendOnly: true);
        using Node node = host.Node;
        if (host.ExitCode is { } code)
        {
            Must(code == 1, "a node that cannot load its files ends with another code than 1");
            Must(host.Lines.Exists(static line => line.Contains("byte", StringComparison.Ordinal)),
                "nothing says where the file is damaged: " + host.Lines[^1]);
            return;
        }

        Must(node.Storage.Persistence.IsReady, "the node neither ends nor serves");
        Must(Replies.Is(host.Run("PING"u8.ToArray()), "+PONG\r\n"), "the node does not answer");
        node.State.Databases.Validate();
    }

    protected override IEnumerable<byte[]> OwnSeeds()
    {
        yield return Encoding.ASCII.GetBytes("#TS:1700000000\r\n" + Commands("SELECT 0", "SET k v", "PEXPIREAT k 4102444800000",
            "RPUSH l a b", "HSET h f v", "ZADD z 1.5 m", "XADD s 1-1 f v", "MULTI", "INCR n", "SADD set 1 a", "EXEC",
            "EVAL return(redis.call('set','x','1')) 0",
            "SPOP set", "RENAME n m", "DEL l") + "#REPL:100:0:0123456789012345678901234567890123456789\r\n");
    }

    private static string Commands(params string[] lines)
    {
        var text = new StringBuilder();
        foreach (string line in lines)
        {
            string[] words = line.Split(' ');
            text.Append('*').Append(words.Length).Append("\r\n");
            foreach (string word in words) text.Append('$').Append(word.Length).Append("\r\n").Append(word).Append("\r\n");
        }

        return text.ToString();
    }
}
