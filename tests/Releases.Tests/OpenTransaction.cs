using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Three durable shards that crash in a transaction: one has stored the decision, and another still has its intent.</summary>
internal static class OpenTransaction
{
    public const string Folder = "transaction";
    private const string OtherKeyOfSecond = "g";

    // In the order of their slots, one on each shard. The first is the home of the transaction.
    private static readonly string[] Keys = ["b", "c", "a"];

    public static ServerProcess[] Start(Workspace workspace) =>
    [
        .. Enumerable.Range(0, Keys.Length).Select(i => workspace.StartProcess($"node-{i}", workspace.Port + i,
            "--cluster-enabled", "yes", "--appendonly", "yes", "--appendfsync", "always",
            "--primary-port", $"{(i == 0 ? OneServer(workspace).Port : 0)}")),
    ];

    public static bool IsOpenOn(ServerProcess node) => node.Endpoint.Require("CLUSTER", "TRANSACTIONS", "LIST").Elements.Count > 0;

    public static void Record(Release release, string program)
    {
        using var workspace = new Workspace(program);
        ServerProcess[] nodes = Start(workspace);
        workspace.Run(["cli", "--cluster", "create", .. nodes.Select(static node => node.Address), "--cluster-durable", "--cluster-yes"]);
        foreach (string key in Keys) Patience.Until(() => nodes[0].Endpoint.Call("SET", key, "0").Text == "OK", "the shards serve");
        using Connection client = OneServer(workspace).Connect();
        client.Call("MULTI");
        foreach (string key in Keys) client.Call("INCR", key);

        // The last shard delays the decision until the second has its intent, and has said so: a later write is committed after it.
        nodes[2].Freeze();
        Task<Reply> execution = Task.Run(() => client.Call("EXEC"));
        Patience.Until(() => IsOpenOn(nodes[1]), "the intent is stored");
        nodes[1].Endpoint.Require("SET", OtherKeyOfSecond, "0");
        nodes[1].Endpoint.Require("PING");
        nodes[1].Freeze();
        nodes[2].Thaw();
        Patience.Until(() => nodes[2].Ask("GET", Keys[2]) == "1", "the transaction is decided");
        Assert.True(IsOpenOn(nodes[0]) && !execution.IsCompleted, "the transaction is open");
        foreach (ServerProcess node in nodes) node.Kill();
        File.WriteAllLines(workspace.PathTo(Transcript.FileName), Keys.Select(static key => $"GET {key} => \"1\""));
        workspace.CopyOut("", release.PathTo(Folder));
    }

    private static Endpoint OneServer(Workspace workspace) => new("127.0.0.1", workspace.Port + Keys.Length);
}
