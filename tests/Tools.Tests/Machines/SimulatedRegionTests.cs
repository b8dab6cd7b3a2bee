using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Tls;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using Hardware = Hexad.Simulator.Virtual.Machine;

namespace Hexad.Tools.Tests;

/// <summary>The machines 1 to 3 are the region "east", and 4 to 6 its standby "west".</summary>
[Trait("length", "long")]
public sealed class SimulatedRegionTests
{
    private const int East = 1, West = 4, RoundMs = 7000;

    [Fact]
    public void Users_follow_the_region_that_takes_writes() => Play(static machines =>
    {
        FormPair(machines);
        machines.Type(East, "cli acl setuser report on >one %R~é* &news db=0 +@read (~x* +set)");
        machines.Type(East, "cli acl setuser guest on nopass ~* &* +@all");
        AssertSameUsersSoon(machines);
        machines.Type(East, "cli acl setuser report <one >two clearselectors alldbs resetkeys -get");
        machines.Type(East, "cli acl setuser guest reset on >guest");
        AssertSameUsersSoon(machines);

        // Both changes come before the new standby has had a round.
        machines.Type(East, "switch west --yes");
        machines.Type(West, "cli acl deluser report");
        machines.Type(East, "cli acl deluser guest");
        machines.Type(East, "cli acl setuser local on >local");
        machines.Type(West, "cli acl setuser guest +ping");
        Ambient.Sleep(RoundMs);
        Assert.Equal("default\nhexad\nlocal", machines.Type(East, "cli acl users"));
        Assert.Equal("default\nguest\nhexad", machines.Type(West, "cli acl users"));
        Assert.Contains("guest", Found(machines, East, FindingCode.SidesDiffer).Problem);
        Assert.Contains("local", Found(machines, West, FindingCode.StandbyOwnUsers, exitCode: 0).Problem);
    });

    [Fact, Trait("stage", "soak")]
    public void With_separate_users_a_revocation_is_a_finding_and_one_command_lets_later_ones_arrive() => Play(static machines =>
    {
        FormPair(machines);
        foreach (string name in (string[])["first", "second", "third"]) machines.Type(East, $"cli acl setuser {name} on >secret");
        AssertSameUsersSoon(machines);
        machines.Type(West, "regions --users separate");
        machines.Type(East, "cli acl deluser first");
        machines.Type(West, "cli acl deluser third");
        Ambient.Sleep(RoundMs);
        Assert.Contains(": first.", Found(machines, East, FindingCode.RevocationPending).Problem);

        Assert.Contains("first", machines.Type(East, "regions --users follow"));
        machines.Type(East, "cli acl deluser second");
        Ambient.Sleep(RoundMs);
        Assert.Equal("default\nfirst\nhexad", machines.Type(West, "cli acl users"));
        machines.Type(West, "cli acl deluser first");
        machines.Type(East, "status");
    });

    [Fact]
    public void Users_follow_also_if_they_nearly_fill_the_shared_settings() => Play(static machines =>
    {
        machines.Type(East, "create");
        foreach (int number in (int[])[2, 3]) machines.Join(number);
        machines.Type(East, $"cli -e acl setuser large ~{new string('k', 900_000)}");
        machines.Type(East, "cli -e acl setuser report on >one");
        machines.Type(West, $"create --standby-of {machines.Type(East, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(West, "token")}");
        machines.Type(East, "cli -e acl deluser report");
        machines.Type(East, "cli -e acl setuser large +ping");
        Ambient.Sleep(2 * RoundMs);
        Assert.Equal("default\nhexad\nlarge", machines.Type(West, "cli acl users"));
        Assert.Equal("OK", machines.Type(West, "cli acl dryrun large ping"));
    });

    [Theory]
    [InlineData("--nodes 1", Traits = ["stage", "soak"])]
    [InlineData("--single-shard")]
    public void Both_regions_report_that_they_take_writes_and_the_fence_needs_no_particular_machine(string shape) => Play(machines =>
    {
        FormPair(machines, shape);
        Assert.Contains("standby of 10.1.0.1:", machines.Type(West, "status"));
        for (int number = 1; number <= 3; number++) machines.Reboot(number);
        machines.Type(West, "promote --no-fence --yes");
        foreach (int number in (int[])[2, 3]) machines.Begin(number, "service start");
        Ambient.Sleep(3 * RoundMs);
        Assert.Equal("OK", machines.Type(2, "cli set key east"));
        Assert.Contains("east", Found(machines, West, FindingCode.TwoSidesWrite).Problem);

        PrintedCommand seal = Found(machines, 2, FindingCode.TwoSidesWrite).Commands.Single(static it => it.Verb == "promote");
        Assert.Contains("Name the one that is to follow", machines.Type(West, "standby --replace --yes", exitCode: 1));
        machines.Type(2, $"{string.Join(' ', seal.Fill(static _ => null)!)} --yes");
        machines.Type(West, "status --wait 30");
        Assert.Contains("sealed", machines.Type(2, "cli cluster standby status"));
        machines.Type(West, "cli acl setuser later on >later");
        Ambient.Sleep(2 * RoundMs);
        Assert.Contains("later", machines.Type(2, "cli acl users"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_forgotten_region_stays_forgotten_in_all_others_and_gets_no_secrets() => Play(static machines =>
    {
        FormPair(machines);
        var north = new North(machines);
        Assert.Matches("west .* following +follow +10.1.0.4, 10.1.0.5, 10.1.0.6", north.Type("regions"));
        Assert.Contains("from east", north.Type("switch west --dry-run"));
        foreach (string refused in (string[])["--forget west", "--forget east", "--forget south", "--name west", "--name a:b", "--users x"])
            machines.Type(East, $"regions {refused}", exitCode: 1);

        for (int number = 4; number <= 6; number++) machines.Reboot(number);
        Assert.Matches("(?s)west .* does not answer, and will not be sealed.*--beside west", north.Type("promote --dry-run"));
        Assert.Contains("regions --forget west", machines.Type(East, "rotate password", exitCode: 1));
        machines.Type(East, "regions --forget west");
        Assert.Contains("already", machines.Type(East, "regions --forget west"));
        Ambient.Sleep(2 * RoundMs);
        Assert.DoesNotContain("west", north.Type("regions") + machines.Type(East, "status"));

        for (int number = 4; number <= 6; number++) machines.Begin(number, "service start");
        Ambient.Sleep(2 * RoundMs);
        Assert.Contains("east has forgotten this one", machines.Type(West, "status", exitCode: 1));
        machines.Type(East, "rotate secrets");
        Ambient.Sleep(2 * RoundMs);
        const string Secret = $"{Root}/secrets/{MachineSecrets.NodePassword}";
        Assert.Equal(machines[East].Disk.Peek(Secret), north.First.Disk.Peek(Secret));
        Assert.NotEqual(machines[East].Disk.Peek(Secret), machines[West].Disk.Peek(Secret));
        north.Type("status --wait 30");
    });

    [Fact, Trait("stage", "soak")]
    public void A_standby_that_leaves_after_a_rehearsal_does_not_part_the_other_from_its_source() => Play(static machines =>
    {
        FormPair(machines);
        var north = new North(machines);
        north.Type("promote --no-fence --yes");
        Assert.Contains("standby north --of east --replace", machines.Type(East, "promote --yes", exitCode: 1));
        string refusal = north.Type("regions --forget east", exitCode: 1);
        string output = north.Type("regions --forget east --yes");
        Assert.DoesNotContain("refuse writes", north.Type("promote --yes"));
        Assert.Contains("refuse writes", north.Type("promote --dry-run --via 10.1.0.7:6379"));
        Ambient.Sleep(2 * RoundMs);
        Assert.Contains("east", machines.Type(West, "regions"));
        Assert.Contains("west would be forgotten too", refusal);
        Assert.Contains("west is forgotten", output);

        north.Type("rotate secrets");
        machines.Type(East, "regions --forget north --yes");
        machines.Type(East, "rotate secrets");
        machines.Type(East, "cli acl setuser later on >later");
        AssertSameUsersSoon(machines);
        foreach (int number in (int[])[East, West]) machines.Type(number, "status --wait 30");
        north.Type("status --wait 30");
    });

    [Fact, Trait("stage", "soak")]
    [Tries(LossCode.TwoSidesWrite)]
    public void A_third_region_is_not_promoted_beside_another_and_gets_a_new_copy_after_a_switch() => Play(static machines =>
    {
        const string NewCopy = "standby north --of west --replace";
        FormPair(machines, "--single-shard");
        var north = new North(machines);
        foreach (int number in (int[])[East, West]) Assert.Contains(NewCopy, machines.Type(number, "switch west --yes"));
        machines.Type(West, "cli -e set key west");
        Assert.Contains(NewCopy, north.Type("promote --yes", exitCode: 1));
        Assert.Contains(NewCopy, north.Type("standby --of 10.1.0.1:6379 --replace --yes", exitCode: 1));
        machines.Type(East, $"{NewCopy} --yes");
        Assert.Equal("west", north.Type("cli get key"));

        // The source is lost after a rehearsal. Like a load balancer's address, that of a node's own port is no region's.
        machines.Type(East, "standby --of 10.1.0.4:6380");
        north.Type("promote --no-fence --yes");
        machines.Type(West, "cli -e set key later");
        Ambient.Sleep(2000);
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        Assert.Contains("east may have the only copy", north.Type("promote --dry-run"));
        Assert.Contains("east may have the only copy", machines.Type(East, "standby --of north --replace", exitCode: 1));
        string question = machines.Type(East, "promote --yes", exitCode: 1);
        Assert.Matches("east has its source's writes until .* north has its source's writes until", question);
        Assert.DoesNotContain("--replace", question);
        Assert.Matches("\nhexad promote .*--beside north --no-catch-up$", question);
        const string Promote = "promote --yes --beside north --no-catch-up", Fence = "Let 10.1.0.4:6380 refuse writes";
        Assert.Contains(Fence, new LossTrial(machines, East, "promote --no-catch-up", LossCode.TwoSidesWrite, "--beside north")
        {
            IsUnchanged = () => machines.Type(East, "cli -e del none", exitCode: 1),
        }.RefuseAndFollow());
        string via = machines.Type(East, Promote, exitCode: 1).Split(", add ")[^1].TrimEnd('.');
        Assert.Contains(Fence, machines.Type(East, $"{Promote} {via}"));
        Assert.Equal("later", machines.Type(East, "cli get key"));
    });

    [Fact, Trait("stage", "soak")]
    public void What_the_standby_revokes_during_a_long_round_stays_revoked() => Play(static machines =>
    {
        FormPair(machines);
        using Connection east = LogIn(machines, East), west = LogIn(machines, West);
        string[] names = [.. Enumerable.Range(10, 20).Select(static number => $"user{number}")];
        foreach (string name in names) Assert.Equal("OK", east.Call("ACL", "SETUSER", name, "on", ">secret", "+get").Text);
        AssertSameUsersSoon(machines);
        string CommandsOf(string name) => west.Call("ACL", "GETUSER", name).Find("commands")!.Text;
        void AwaitRight(string right) => Assert.True(Polling.Until(() => CommandsOf(names[0]).Contains(right), RoundMs, 1));

        // The changes come right after a round, so that the next has them all.
        east.Call("ACL", "SETUSER", names[0], "+ping");
        AwaitRight("+ping");
        foreach (string name in names) east.Call("ACL", "SETUSER", name, "+set");
        AwaitRight("+set");
        west.Call("ACL", "SETUSER", names[^1], "-@all");
        west.Call("ACL", "DELUSER", names[^2]);
        Assert.DoesNotContain("+set", CommandsOf(names[^3]));
        Ambient.Sleep(RoundMs);
        Assert.Contains("+set", CommandsOf(names[^3]));
        Assert.Equal("-@all", CommandsOf(names[^1]));
        Assert.DoesNotContain(names[^2], machines.Type(West, "cli acl users"));
    });

    private static Connection LogIn(SimulatedMachines machines, int number)
    {
        var tls = new ClientTls(new TlsContextOptions { VerifiesServer = false }, null);
        var connection = Connection.Open(new Endpoint($"10.1.0.{number}", 6380), new ConnectOptions { Tls = tls });
        Assert.Equal("OK", connection.Call("AUTH", machines.FileOn(number, "secrets/password")!.TrimEnd()).Text);
        return connection;
    }

    [Fact, Trait("stage", "soak")]
    public void A_pending_revocation_names_the_region_and_knows_that_its_users_follow() => Play(static machines =>
    {
        FormPair(machines);
        machines.Type(East, "cli acl setuser report on >one +ping");
        AssertSameUsersSoon(machines);
        Ambient.Sleep(RoundMs);
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        machines.Type(East, "cli acl deluser report");
        string status = machines.Type(East, "status", exitCode: 1);
        Assert.Contains("on the standby west: report", status);
        Assert.DoesNotContain("--users follow", status);
    });

    internal static void FormPair(SimulatedMachines machines, string shape = "--nodes 1")
    {
        Form(East, Create(shape), "east");
        Form(West, $"create --standby-of {machines.Type(East, "token")}", "west");
        Ambient.Sleep(RoundMs);

        void Form(int first, string init, string name)
        {
            machines.Type(first, init);
            for (int number = first + 1; number < first + 3; number++) machines.Type(number, $"join {machines.Type(first, "token")}");
            machines.Type(first, $"regions --name {name}");
            machines.Type(first, "status --wait 60");
        }
    }

    private static void AssertSameUsersSoon(SimulatedMachines machines)
    {
        Ambient.Sleep(RoundMs);
        Assert.Equal(machines.Type(East, "cli acl list"), machines.Type(West, "cli acl list"));
    }

    private static PrintedFinding Found(SimulatedMachines machines, int number, FindingCode code, int exitCode = 1) =>
        Assert.Single(PrintedFinding.AllIn(machines.Type(number, "status --json", exitCode)), found => found.Code == code);

    /// <summary>Sets up a second standby of the east.</summary>
    private sealed class North
    {
        private readonly SimulatedMachines _machines;

        public North(SimulatedMachines machines)
        {
            (_machines, First) = (machines, machines.World.AddHardware("10.2.0.1"));
            Type($"create --standby-of {machines.Type(East, "token")}");
            foreach (string address in (string[])["10.2.0.2", "10.2.0.3"])
                AssertExit(0, machines.World.StartHexad(machines.World.AddHardware(address), ["join", Type("token")], Stream.Null));
            Type("regions --name north");
            Ambient.Sleep(2 * RoundMs);
        }

        public Hardware First { get; }

        public string Type(string command, int exitCode = 0) =>
            AssertExit(exitCode, _machines.World.StartHexad(First, command.Split(' '), Stream.Null));
    }
}
