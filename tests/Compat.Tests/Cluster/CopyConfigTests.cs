using System;
using System.Linq;
using Hexad.Compat.Tests.Replication;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Cluster;

public sealed class CopyConfigTests : IDisposable
{
    private readonly Server[] _nodes = [.. Enumerable.Range(0, 2).Select(_ => Server.Ours("--cluster-enabled", "yes"))];

    [Fact]
    public void A_new_node_with_other_users_and_options_is_named_and_gets_those_of_the_cluster()
    {
        (Server member, Server added) = (_nodes[0], _nodes[1]);
        member.Call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        member.Call("ACL", "SETUSER", "shop", "on", ">secret", "~a*", "+get", "(~b* +set)");
        member.Call("CONFIG", "SET", "notify-keyspace-events", "KEA", "masterauth", "secret", "replica-priority", "7");
        added.Call("ACL", "SETUSER", "former", "on", "nopass", "+@all");
        Outcome joined = Tool("add-node", $"127.0.0.1:{added.Port}", $"127.0.0.1:{member.Port}");
        Assert.True(joined.Code == 0, joined.ToString());
        Assert.Contains("(users: shop, former; options: masterauth, notify-keyspace-events)", joined.Output, StringComparison.Ordinal);
        Assert.Contains($"copy-config 127.0.0.1:{member.Port}", joined.Output, StringComparison.Ordinal);

        Assert.Equal(0, Tool("copy-config", $"127.0.0.1:{member.Port}", "--cluster-dry-run").Code);
        Assert.Equal(["default", "former"], Texts(added, "ACL", "USERS"));
        Outcome copied = Tool("copy-config", $"127.0.0.1:{member.Port}", "--cluster-yes");
        Assert.True(copied.Code == 0, copied.ToString());
        Assert.DoesNotContain("secret", joined.Output + copied.Output, StringComparison.Ordinal);
        Assert.Equal(Texts(member, "ACL", "LIST"), Texts(added, "ACL", "LIST"));
        Assert.Equal(["masterauth", "secret", "replica-priority", "100"], Texts(added, "CONFIG", "GET", "masterauth", "replica-priority"));
        Assert.DoesNotContain("Change", Tool("copy-config", $"127.0.0.1:{member.Port}").Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_refuses_the_password_is_not_called_down_and_the_advice_lets_the_tools_in()
    {
        (Server member, Server added) = (_nodes[0], _nodes[1]);
        string address = $"127.0.0.1:{member.Port}";
        member.Call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        Assert.Equal(0, Tool("add-node", $"127.0.0.1:{added.Port}", address).Code);
        member.Call("ACL", "SETUSER", "shop", ">a", ">b", "~a", "~b", "+get", "+set", "(~c +get)", "(~d +get)");
        added.Call("ACL", "SETUSER", "shop", ">b", ">a", "~b", "~a", "+set", "+get", "(~d +get)", "(~c +get)");
        Assert.DoesNotContain("shop", Tool("doctor", address).Output + Tool("copy-config", address).Output, StringComparison.Ordinal);

        member.Call("CONFIG", "SET", "primary-port-order", "relaxed", "masterauth", "secret", "requirepass", "secret");
        string[] login = ["--pass", "secret", "--no-auth-warning", "--cluster-yes"];
        string[] outputs = [Tool(["doctor", address, .. login]).Output, Tool(["copy-config", address, .. login]).Output];
        Assert.All(outputs, output => Assert.Contains($":{added.Port} runs, but refuses the password", output, StringComparison.Ordinal));
        Assert.All(outputs, static output => Assert.DoesNotMatch("del-node|recover|secret", output));
        Outcome[] steps = [.. outputs[0].Split('\n').Where(static line => line.StartsWith(SourceTree.Hexad, StringComparison.Ordinal))
            .Select(static line => line.Replace("PASSWORD", "secret", StringComparison.Ordinal))
            .Select(static line => Shell.Run("/bin/sh", ["-c", $"echo yes | {line}"]))];
        Assert.Equal([0, 0], steps.Select(static step => step.Code));
        Assert.Contains("(options: masterauth, primary-port-order relaxed)", steps[1].Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Change", Tool(["copy-config", address, .. login]).Output, StringComparison.Ordinal);
    }

    [Fact]
    public void An_option_that_is_fixed_at_the_start_keeps_nothing_else_from_being_copied()
    {
        Server member = _nodes[0];
        using Server added = Server.Ours("--cluster-enabled", "yes", "--redis-version", "7.2.4", "--ts-num-threads", "2");
        member.Call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        added.Call("ACL", "SETUSER", "former", "on", "nopass", "+@all");
        Assert.Equal(0, Tool("add-node", $"127.0.0.1:{added.Port}", $"127.0.0.1:{member.Port}").Code);
        Outcome copied = Tool("copy-config", $"127.0.0.1:{member.Port}", "--cluster-yes");
        Assert.Contains("cannot be copied: redis-version, ts-num-threads.", copied.Output, StringComparison.Ordinal);
        Assert.Equal(["default"], Texts(added, "ACL", "USERS"));
    }

    public void Dispose() => Array.ForEach(_nodes, node => node.Dispose());

    private static Outcome Tool(params string[] arguments) => Shell.Run(SourceTree.Hexad, ["cli", "--cluster", .. arguments]);

    private static string[] Texts(Server node, params string[] words) => [.. node.Ask(words).Elements.Select(element => element.Text)];
}
