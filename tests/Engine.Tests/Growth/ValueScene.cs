using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Engine.Tests.Growth;

/// <summary>What tests of large values do on a <see cref="NodeNet"/>.</summary>
internal static class ValueScene
{
    /// <summary>The key of the value, and its slot, which belongs to the second node of <see cref="NetScene.Three"/>.</summary>
    public const string Key = "k", Slot = "7629";

    public const string Ok = "+OK\r\n";

    /// <summary>The name of every row of <see cref="DataTypes"/>.</summary>
    public static TheoryData<string> Types => [.. DataTypes.All.Select(static row => Encoding.ASCII.GetString(row.Name))];

    /// <summary>No automatic saves, no delay before a full copy, and DEBUG.</summary>
    public static void Configure(NodeOptions options)
    {
        options.EnableDebugCommand = ProtectedAction.Yes;
        options.DisklessSyncDelaySeconds = 0;
        Assert.Null(SaveRules.TryParse([""], null, default, out SaveRules none));
        options.Save = none;
    }

    /// <summary>Builds a value, and returns the memory that it takes.</summary>
    public static long Build(NetHost host, string type, long bytes, string key = Key)
    {
        NetClient client = host.Connect();
        foreach (byte[][] call in new LargeValues(key, elementBytes: 1000).Build(type, bytes))
            Assert.False(Call(client, call).StartsWith('-'), Encoding.Latin1.GetString(call[0]));
        long usage = long.Parse(client.Run($"MEMORY USAGE {key}").AsSpan(1).TrimEnd(), provider: null);
        client.Leave();
        return usage;
    }

    /// <summary>Sends a command of bytes, and returns its reply.</summary>
    public static string Call(NetClient client, byte[][] call)
    {
        var request = new CommandEncoder();
        request.Begin(call.Length);
        foreach (byte[] argument in call) request.Add(argument);
        client.Send(request.Bytes.ToArray());
        return client.Read();
    }

    /// <summary>The digest of a value that exists.</summary>
    public static string Digest(NetHost host, string key = Key)
    {
        Assert.True(host.Node.State.Databases[0].PeekRaw(Encoding.ASCII.GetBytes(key)).Found, $"{host.Port} lacks the key {key}");
        string digest = host.Connect().Run($"DEBUG DIGEST-VALUE {key}");
        Assert.StartsWith("*1\r\n", digest, StringComparison.Ordinal);
        return digest;
    }

    /// <summary>Runs the net until something is so.</summary>
    public static void Await(this NodeNet net, Func<bool> isSo, long limitMs = 30_000) => Assert.True(
        net.RunUntil(isSo, limitMs) >= 0, string.Join('\n', net.Hosts.SelectMany(LastLines)));

    /// <summary>The number of calls of a command that a node has executed.</summary>
    public static long CallsOf(NetHost host, string command) =>
        host.Connect().Run("INFO commandstats").Split($"cmdstat_{command}:calls=") is [_, var rest]
            ? long.Parse(rest.Split(',')[0], provider: null) : 0;

    private static IEnumerable<string> LastLines(NetHost host) => host.Lines.TakeLast(8).Select(line => $"{host.Port} {line}");
}
