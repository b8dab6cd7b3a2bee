using System;
using System.Globalization;
using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Xunit;
using static Hexad.Simulation.Tests.Members.MemberScene;

namespace Hexad.Simulation.Tests.Members;

/// <summary>Which restarts the life of a member survives.</summary>
public sealed class MemberRestartTests : IDisposable
{
    private const string Dump = "/data/dump.rdb", LifeFile = "/data/nodes.conf.life";
    private readonly MemberScene _scene = new();

    public void Dispose() => _scene.Dispose();

    [Theory]
    [InlineData("snapshots", "shutdown", true)]
    [InlineData("everysec", "shutdown", true)]
    [InlineData("always", "shutdown", true)]
    [InlineData("always", "kill", true)]
    [InlineData("always", "power", true)]
    [InlineData("always, commands as base", "power", true)]
    [InlineData("snapshots", "kill", false)]
    [InlineData("everysec", "kill", false)]
    [InlineData("nothing", "shutdown", false)]
    public void A_life_survives_if_the_files_have_all_that_it_has_confirmed(string mode, string end, bool survives)
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Mode(mode));
        Write(primary, replica);
        _scene.Ask(replica, "BGSAVE");
        _scene.World.RunFor(Second);
        if (mode.StartsWith("always", StringComparison.Ordinal)) _scene.Ask(replica, "BGREWRITEAOF");
        _scene.World.RunFor(Second);
        foreach (MemberSeat seat in (MemberSeat[])[replica, primary])
        {
            (Life life, Position position) = (seat.Member.Life, seat.Member.Position);
            seat.Member.Detach();
            if (end == "shutdown") _scene.ShutDown(seat);
            else if (end == "kill") seat.Process.Kill();
            else seat.Machine.PowerFailure();
            _scene.Start(seat);
            Assert.Equal(survives, seat.Member.Life == life);
            if (survives) Assert.Equal((position, "1"), (seat.Member.Position, _scene.Ask(seat, "GET", "n")));
        }
    }

    [Fact]
    public void A_life_from_a_shutdown_survives_kills_only_until_it_confirms_more()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Snapshots);
        Life life = replica.Member.Life;
        _scene.ShutDown(replica);
        _scene.Start(replica);
        replica.Machine.PowerFailure();
        _scene.Start(replica);
        Follow(replica, primary);
        Write(primary, replica);
        Assert.Equal(life, replica.Member.Life);
        replica.Machine.PowerFailure();
        _scene.Start(replica);
        Assert.NotEqual(life, replica.Member.Life);
    }

    [Theory]
    [InlineData(Dump)]
    [InlineData(LifeFile)]
    public void An_older_dump_or_an_empty_life_file_ends_the_life(string replaced)
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Snapshots);
        _scene.Ask(replica, "SAVE");
        byte[] older = replica.Machine.Disk.Peek(Dump)!;
        Write(primary, replica);
        Life life = replica.Member.Life;
        _scene.ShutDown(replica);
        replica.Machine.Disk.Place(replaced, replaced == Dump ? older : []);
        _scene.Start(replica);
        Assert.NotEqual(life, replica.Member.Life);
    }

    [Fact]
    public void A_log_that_has_lost_synced_writes_ends_the_life()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Always);
        Write(primary, replica);
        (Life life, string path) = (replica.Member.Life, replica.Rules.Engine.Storage.Aof.Writer.Path);
        byte[] older = replica.Machine.Disk.Peek(path)!;
        Write(primary, replica);
        _scene.World.RunFor(3 * Second);
        replica.Process.Kill();
        replica.Machine.Disk.Place(path, older);
        _scene.Start(replica);
        Assert.NotEqual(life, replica.Member.Life);
    }

    [Fact]
    public void Nothing_is_confirmed_during_the_save_of_a_shutdown_and_all_after_it_is_aborted()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Snapshots);
        Position before = Write(primary, replica);
        replica.Machine.Disk.Slowness = 5_000;
        replica.Process.Terminate();
        _scene.World.RunFor(10_000);
        _scene.Ask(primary, "INCR", "n");
        _scene.World.RunFor(Second / 2);
        Assert.Equal(before, ConfirmedBy(replica, primary));
        Assert.Equal("OK", _scene.Ask(replica, "SHUTDOWN", "ABORT"));
        _scene.AwaitConfirmed(replica, primary);
    }

    [Fact]
    public void A_primary_that_has_shut_down_lets_a_replica_that_was_behind_continue()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Snapshots);
        _scene.ShutDown(replica);
        _scene.Ask(primary, "INCR", "n");
        primary.Member.Detach();
        _scene.ShutDown(primary);
        _scene.Start(primary);
        _scene.Start(replica);
        _scene.Lead(primary);
        Follow(replica, primary);
        _scene.AwaitConfirmed(replica, primary);
        Assert.True(Assert.Single(primary.Rules.Requests).CanContinue);
    }

    [Theory]
    [InlineData("", true, "1")]
    [InlineData("*2\r\n$4\r\nIN", true, "1")]
    [InlineData("#REP", true, "1")]
    [InlineData("#CUT\r\n", false, "2")]
    [InlineData("#REPL:900:0:0123456789abcdef0123456789abcdef01234567\r\n", false, "2")]
    public void An_append_without_its_end_is_cut_off_and_the_life_goes_on(string end, bool survives, string value)
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Always);
        Write(primary, replica);
        Life life = primary.Member.Life;
        string path = primary.Rules.Engine.Storage.Aof.Writer.Path;
        primary.Process.Kill();
        byte[] tail = Encoding.ASCII.GetBytes("*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n" + end);
        primary.Machine.Disk.Place(path, [.. primary.Machine.Disk.Peek(path)!, .. tail]);
        for (int restarts = 0; restarts < 2; restarts++)
        {
            _scene.Start(primary);
            Assert.Equal((survives, value), (primary.Member.Life == life, _scene.Ask(primary, "GET", "n")));
            _scene.World.RunFor(Second);
            primary.Process.Kill();
        }
    }

    [Fact]
    public void No_power_failure_leaves_a_life_with_less_than_it_has_confirmed()
    {
        int survived = 0;
        for (ulong seed = 1; seed <= 40; seed++)
        {
            using var scene = new MemberScene(seed);
            var random = new SeededRandom(seed);
            (MemberSeat primary, MemberSeat replica) = scene.Pair(Always);
            (replica.Machine.Disk.Reorders, bool keepsOptions) = (true, seed % 2 == 0);
            Life life = replica.Member.Life;
            (long Confirmed, Term Term) known = default;
            for (int step = random.Below(30); step >= 0; step--)
            {
                Disturb(scene, primary, replica, random, keepsOptions);
                string count = scene.Ask(primary, "INCR", "n");
                Position written = primary.Member.Position;
                if (scene.World.RunUntil(() => ConfirmedBy(replica, primary) >= written, random.Below(8_000)))
                    known = (long.Parse(count, CultureInfo.InvariantCulture), written.Term);
            }

            replica.Machine.PowerFailure();
            scene.Start(replica);
            Assert.True(replica.Member.Life == life || !keepsOptions, $"seed {seed}");
            if (replica.Member.Life != life || known.Confirmed == 0) continue;
            Assert.InRange(long.Parse(scene.Ask(replica, "GET", "n"), CultureInfo.InvariantCulture), known.Confirmed, long.MaxValue);
            Assert.True(replica.Member.Position.Term >= known.Term, $"seed {seed}");
            survived++;
        }

        Assert.InRange(survived, 15, 39);
    }

    private static void Disturb(MemberScene scene, MemberSeat primary, MemberSeat replica, SeededRandom random, bool keepsOptions)
    {
        switch (random.Below(keepsOptions ? 6 : 9))
        {
            case 0: scene.Send(replica, "BGREWRITEAOF"); break;
            case 1:
                scene.Await(() => replica.Replication.Replica.IsLinkUp);
                scene.Lead(primary);
                scene.World.RunFor(5_000);
                break;
            case 2: scene.Send(primary, "SET", "large", new string('x', 3_000)); break;
            case 6: scene.Send(replica, "CONFIG", "SET", "appendfsync", "everysec"); break;
            case 7: scene.Send(replica, "CONFIG", "SET", "appendonly", "no"); break;
            case 8: scene.Send(replica, "CONFIG", "SET", "appendonly", "yes", "appendfsync", "always"); break;
        }
    }

    private static Action<NodeOptions> Mode(string name) => name switch
    {
        "snapshots" => Snapshots,
        "everysec" => EverySecond,
        "always" => Always,
        "nothing" => static options => Assert.Null(SetNoSave(options)),
        _ => (Action<NodeOptions>)Always + (static options => options.AppendRdbPreamble = false),
    };

    private static string? SetNoSave(NodeOptions options)
    {
        string? fault = SaveRules.TryParse([""], null, default, out SaveRules rules);
        options.Save = rules;
        return fault;
    }

    private Position Write(MemberSeat primary, MemberSeat replica)
    {
        _scene.Ask(primary, "INCR", "n");
        _scene.AwaitConfirmed(replica, primary);
        return primary.Member.Position;
    }
}
