using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>Three primaries, the first with a replica. Keys with the hash tag of <see cref="Key"/> are in the shard of these two.</summary>
internal sealed class ScriptScene
{
    public const string Key = "{b}";
    public const string Ok = "+OK\r\n";
    public const string Nil = "$-1\r\n";

    /// <summary>Lua that takes about a second on a slow host.</summary>
    public const string Slow = "for i = 1, 1e6 do end ";

    /// <summary>Lua that takes about a minute there. It ends, so that a test can fail.</summary>
    public const string Endless = "for i = 1, 5e7 do end ";

    public ScriptScene(bool isDurable, Action<NodeOptions>? change = null)
    {
        Net = NetScene.Three(Change);
        Replica = NetScene.AddReplica(Net, Primary, 7004, Change);
        Await(() => Net.Hosts.TrueForAll(static host => NetScene.Machine(host).Nodes.Count == 4));
        Net.Run(2_000);
        for (int i = 0; isDurable && i < 3; i++) Assert.Equal(Ok, Ask(Net.Hosts[i], "CLUSTER DURABILITY ON"));
        Net.Run(1_000);

        void Change(NodeOptions options)
        {
            options.BusyReplyThresholdMs = 1_000;
            change?.Invoke(options);
        }
    }

    public static int Slot => SlotIndex.Of(Encoding.ASCII.GetBytes(Key)).Value;

    public NodeNet Net { get; }

    public NetHost Primary => Net.Hosts[0];

    public NetHost Replica { get; }

    /// <summary>The primary of another shard.</summary>
    public NetHost Other => Net.Hosts[1];

    /// <summary>Requests as a client sends them, each given as words between blanks or in double quotes.</summary>
    public static byte[] Requests(params string[] lines) =>
        Encoding.Latin1.GetBytes(string.Concat(lines.Select(static line => line + "\r\n")));

    /// <summary>Sends requests to a host on which scripts are slow: every look at the clock lets inputs in, for 20 ms.</summary>
    public static void SendSlowly(NetHost host, NetClient client, params string[] lines)
    {
        foreach (string line in lines[..^1]) client.Send(Requests(line));
        client.Read();
        Slowly(host, () => client.Send(Requests(lines[^1])));
    }

    public static void Slowly(NetHost host, Action action)
    {
        host.ForgetReadings();
        (host.TickNs, host.PumpMs) = (4_000_000, 20);
        action();
        (host.TickNs, host.PumpMs) = (0, 0);
    }

    public void Await(Func<bool> holds) => Assert.NotEqual(-1, Net.RunUntil(holds, 30_000));

    /// <summary>The next output for a client; empty if its connection is closed without any.</summary>
    public string Reply(NetClient client)
    {
        string reply = "";
        Await(() => (reply = client.Read()).Length > 0 || client.IsClosed);
        return reply;
    }

    /// <summary>The reply to the last of some requests of a new client.</summary>
    public string Ask(NetHost host, params string[] lines)
    {
        NetClient client = host.Connect();
        string reply = "";
        foreach (string line in lines)
        {
            client.Send(Requests(line));
            reply = Reply(client);
        }

        return reply;
    }

    /// <summary>Stops or resumes all nodes but the primary, as if that were cut off.</summary>
    public void CutOff(bool isCut = true)
    {
        foreach (NetHost host in Net.Hosts.Skip(1)) host.IsFrozen = isCut;
    }

    /// <summary>Cuts the durable primary off, and lets it execute a write that is never committed. Its term ends.</summary>
    public void LoseShardAfter(params string[] write)
    {
        CutOff();
        NetClient client = Primary.Connect();
        Assert.Equal("", client.Call(write));
        Assert.StartsWith("-UNCOMMITTED", Reply(client));
    }
}
