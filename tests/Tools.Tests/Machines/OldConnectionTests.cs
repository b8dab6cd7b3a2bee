using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What becomes of open connections when their secret is replaced.</summary>
[Trait("length", "long")]
public sealed class OldConnectionTests
{
    private const int SpreadMs = 20_000;

    private static readonly ConnectOptions Options =
        new() { Tls = new ClientTls(new() { VerifiesServer = false }, null), ReplyTimeoutMs = 5000 };

    [Theory]
    [InlineData("create --sharded --replicas 1")]
    [InlineData("create")]
    public void Clients_with_the_old_password_are_counted_once_and_closed_unless_they_are_to_stay(string init) => Play(machines =>
    {
        Form(machines, 1, init);
        string old = Secret(machines, "password");
        List<Connection> stale = OpenEveryKind("default", old);
        Connection renewed = LogIn(2, 6379, "default", old), reset = LogIn(2, 6379, "default", old);
        machines.Type(1, "rotate password");
        Assert.Equal("OK", renewed.Call("AUTH", Secret(machines, "password")).Text);
        Assert.Equal("RESET", reset.Call("RESET").Text);
        Assert.StartsWith("WRONGPASS", stale[0].Call("AUTH", "wrong").Text);
        machines.Type(1, "rotate password --close-old-clients", exitCode: 1);

        Assert.Contains($"{stale.Count} clients are still connected", machines.Type(1, "rotate password --finish --keep-old-clients"));
        Ambient.Sleep(SpreadMs);
        Assert.Equal("OK", stale[0].Call("SET", "k", "v").Text);
        Assert.Contains($"Disconnected {stale.Count} clients", machines.Type(2, "rotate password --finish"));
        stale.ForEach(AssertEnded);
        Assert.Equal("v", renewed.Call("GET", "k").Text);
        Assert.Contains("No client is connected", machines.Type(3, "rotate password --finish --close-old-clients"));
    });

    [Fact]
    public void The_connections_of_a_user_end_with_its_password_unless_ACL_SETUSER_has_taken_that() => Play(static machines =>
    {
        Form(machines, 1, "create");
        List<Connection> leaked = OpenEveryKind("web", NewPassword(machines, "web"));
        Connection replaced = LogIn(2, 6379, "web", NewPassword(machines, "web --new-password"));
        leaked.ForEach(AssertEnded);

        // Each service closes them once more, in case the verb has not reached it.
        Ambient.Sleep(SpreadMs);
        Connection renewed = LogIn(3, 6379, "web", NewPassword(machines, "web --rotate"));
        Assert.Contains("1 client is still", machines.Type(1, "add-user web --rotate --finish --keep-old-clients"));
        Ambient.Sleep(SpreadMs);
        Assert.Equal("PONG", replaced.Call("PING").Text);
        Assert.Contains("Disconnected 1 client ", machines.Type(1, "add-user web --rotate --finish"));
        AssertEnded(replaced);

        Ambient.Sleep(SpreadMs);
        machines.Type(1, "cli -e acl setuser web resetpass >chosen");
        Ambient.Sleep(SpreadMs);
        Assert.Equal("PONG", renewed.Call("PING").Text);
    });

    [Fact]
    public void They_also_end_on_a_standby_that_was_out_of_reach() => Play(static machines =>
    {
        machines.Type(1, "create");
        string password = NewPassword(machines, "web");
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        machines.Type(4, "status --wait");
        Connection leaked = LogIn(4, 6379, "web", password);
        Cut(1);
        NewPassword(machines, "web --new-password");
        Cut(-1);
        Ambient.Sleep(SpreadMs);
        AssertEnded(leaked);

        void Cut(int by)
        {
            machines.World.World.Network.Cut(machines[1], machines[4], by);
            machines.World.World.Network.Cut(machines[4], machines[1], by);
        }
    });

    [Theory]
    [InlineData("create --sharded --replicas 1")]
    [InlineData("create", Traits = ["stage", "soak"])]
    public void Logins_of_nodes_end_with_their_password_and_no_application_notices(string init) => Play(machines =>
    {
        Form(machines, 1, init);
        List<Connection> stale = OpenEveryKind("hexad", Secret(machines, "node-password"));
        Connection[] writers = [.. Enumerable.Range(1, 3).Select(number => LogIn(number, 6379, "default", Secret(machines, "password")))];
        string[] before = RolesAndCopies(machines, init);
        VirtualTool rotation = machines.Begin(1, "rotate secrets");
        for (int call = 0, left = 100; left > 0; call++)
        {
            Assert.Equal("OK", writers[call % 3].Call("SET", $"k{call}", "v").Text);
            if (rotation.WaitForExit(1)) left--;
        }

        AssertExit(0, rotation);
        stale.ForEach(AssertEnded);
        machines.Type(1, "status --wait");
        Assert.Equal(before, RolesAndCopies(machines, init));
    });

    [Theory]
    [InlineData("create --sharded --replicas 1")]
    [InlineData("create")]
    public void All_connections_can_be_closed_and_the_nodes_find_each_other_again(string init) => Play(machines =>
    {
        Form(machines, 1, init);
        machines.Type(1, "cli -e MSET a 1 b 2 c 3");
        List<Connection> open = OpenEveryKind("default", Secret(machines, "password"));
        open.Add(Connection.Open(new Endpoint("10.1.0.1", 9121), Options with { Tls = null }));
        long openedBeforeMs = Ambient.UnixMs;
        Ambient.Sleep(10);
        foreach (Connection node in Nodes(machines, init))
        {
            Assert.False(node.Call("CLUSTER", "CONNECTIONS", "CLOSE-ALL").IsError);
            Assert.DoesNotContain(node.Call("CLUSTER", "LINKS").Elements, link => link.Find("create-time")!.Integer < openedBeforeMs);
        }

        open.ForEach(AssertEnded);
        machines.Type(1, "status --wait");
        Assert.Equal("3", machines.Type(2, "cli -e DEL a b c"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_standby_follows_after_its_links_have_ended_and_its_clients_count_too() => Play(static machines =>
    {
        Form(machines, 1, "create");
        Form(machines, 4, $"create --standby-of {machines.Type(1, "token")}");
        Connection reader = LogIn(5, 6379, "default", Secret(machines, "password"));
        machines.Type(1, "rotate secrets");
        machines.Type(1, "cli -e SET later v");
        Assert.True(Polling.Until(() => reader.Call("GET", "later").Text == "v", 10_000, 50));
        machines.Type(1, "rotate password");
        Assert.Contains("Disconnected 1 client ", machines.Type(1, "rotate password --finish --close-old-clients"));
        AssertEnded(reader);
    });

    internal static void Form(SimulatedMachines machines, int first, string init)
    {
        machines.Type(first, init);
        foreach (int number in Enumerable.Range(first + 1, 2)) machines.Type(number, $"join {machines.Type(first, "token")}");
        machines.Type(first, "status --wait");
        machines.Type(first, "clients --sentinel on");
    }

    internal static string Secret(SimulatedMachines machines, string name) => machines.FileOn(1, $"secrets/{name}")!.Trim();

    internal static Connection LogIn(int number, int port, string user, string password)
    {
        var connection = Connection.Open(new Endpoint($"10.1.0.{number}", port), Options);
        Assert.Equal("OK", connection.Call("AUTH", user, password).Text);
        return connection;
    }

    private static string NewPassword(SimulatedMachines machines, string arguments) =>
        machines.Type(1, $"add-user {arguments}").Split('\n')[0];

    private static List<Connection> OpenEveryKind(string user, string password)
    {
        (int Port, string Command)[] kinds =
        [
            (6379, ""), (6380, ""), (26379, "SUBSCRIBE +switch-master"), (6379, "BLPOP jobs 0"), (6379, "SUBSCRIBE news"),
            (6379, "CLIENT TRACKING ON BCAST"), (6379, "MULTI"), (6380, "MONITOR"),
        ];
        List<Connection> connections = [];
        foreach ((int port, string command) in kinds)
        {
            for (int number = 1; number <= 3; number++)
            {
                connections.Add(LogIn(number, port, user, password));
                if (command.Length == 0) continue;
                connections[^1].Write(command.Split(' '));
                connections[^1].Flush();
            }
        }

        return connections;
    }

    private static IEnumerable<Connection> Nodes(SimulatedMachines machines, string init) =>
        from number in Enumerable.Range(1, 3)
        from port in Enumerable.Range(6380, init == "create" ? 1 : 3)
        select LogIn(number, port, "default", Secret(machines, "password"));

    private static string[] RolesAndCopies(SimulatedMachines machines, string init) =>
    [
        .. Nodes(machines, init).Select(static node => node.Call("INFO").Text)
            .Select(static info => $"{InfoText.Field(info, "role")} {InfoText.Field(info, "sync_full")}"),
    ];

    private static void AssertEnded(Connection connection)
    {
        long endMs = Ambient.NowMs + 5000;
        ConnectionException end = Assert.Throws<ConnectionException>(() =>
        {
            while (Ambient.NowMs < endMs) connection.Read();
        });
        Assert.NotEqual(ConnectionFault.TimedOut, end.Fault);
    }
}
