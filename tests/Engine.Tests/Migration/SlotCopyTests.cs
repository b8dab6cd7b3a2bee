using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Keyspace;
using Hexad.Migration;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>What happens between the steps in which a source copies its slots.</summary>
public sealed class SlotCopyTests
{
    private const int LastSlot = 5000;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 300).Select(static i => $"key{i}")
        .Where(static key => SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value <= LastSlot)];

    private readonly NodeNet _net = NetScene.Three();
    private readonly NetHost _source;
    private readonly NetHost _target;
    private readonly NetClient _from;
    private readonly NetClient _to;

    public SlotCopyTests()
    {
        (_source, _target) = (_net.Hosts[0], _net.Hosts[1]);
        (_from, _to) = (_source.Connect(), _target.Connect());
        _source.StepUnits = 256;
    }

    [Fact]
    public void Writes_to_copied_slots_follow_the_page_that_has_their_keys()
    {
        foreach (string key in Keys) _from.Run($"SET {key} 0");
        _to.Run($"CLUSTER MIGRATION IMPORT 0 {LastSlot}");
        Assert.NotEqual(-1, _net.RunUntil(() => _source.Node.SlotMigrations!.Export is not null, 1_000));
        int rounds = 0;
        for (; _source.Node.SlotMigrations!.Export!.Task.State == SlotTaskState.Copying; rounds++, _net.Run(1))
        {
            foreach (string key in Keys) _from.Run($"INCR {key}");
        }

        Assert.InRange(rounds, 5, 1000);
        Finish();
        foreach (string key in Keys) Assert.Equal($":{rounds + 1}\r\n", _to.Run($"INCR {key}"));
    }

    [Fact]
    public void A_snapshot_can_begin_in_the_middle_of_a_small_slot_that_is_being_copied()
    {
        const int Count = 6000;
        string tag = $"{{{Keys[0]}}}";
        for (int i = 0; i < Count; i++) _from.Run($"SET {tag}{i} 1");
        _to.Run($"CLUSTER MIGRATION IMPORT 0 {LastSlot}");
        Assert.NotEqual(-1, _net.RunUntil(() => _target.Node.State.Databases.IncomingCount > 0, 1_000));
        Assert.InRange(_target.Node.State.Databases.IncomingCount, 1, Count / 3);
        for (int i = 0; i < Count; i += 10) _from.Run($"INCR {tag}{i}");
        Assert.Equal("+Background saving started\r\n", _from.Run("BGSAVE"));
        Assert.Contains($"current_save_keys_total:{Count}\r\n", _from.Run("INFO persistence"), StringComparison.Ordinal);
        for (int i = 0; i < Count; i += 5) _from.Run($"INCR {tag}{i}");
        Finish();
        for (int i = 0; i < Count; i++) Assert.Equal($"$1\r\n{(i % 10 == 0 ? 3 : i % 5 == 0 ? 2 : 1)}\r\n", _to.Run($"GET {tag}{i}"));
        _source.Node.State.Databases.Validate();
    }

    [Fact]
    public void A_full_copy_begins_between_two_large_slots_instead_of_after_the_move()
    {
        string value = new('v', 1000);
        foreach (string key in Keys[..4])
        {
            for (int i = 0; i < 1200; i++) _from.Run($"SET {{{key}}}{i} {value}");
        }

        _from.Run("CONFIG SET repl-diskless-sync-delay 0");
        _to.Run($"CLUSTER MIGRATION IMPORT 0 {LastSlot}");
        Databases databases = _source.Node.State.Databases;
        Assert.NotEqual(-1, _net.RunUntil(() => !databases.CanStartWalk, 1_000));
        // No step ends by its units, so none ends between two slots by chance.
        _source.StepUnits = int.MaxValue - 1;
        _source.Connect().Run("PSYNC ? -1");
        Assert.NotEqual(-1, _net.RunUntil(() => _source.Node.Storage.Persistence.IsSnapshotting, 1_000));
        Assert.Equal(SlotTaskState.Copying, _source.Node.SlotMigrations!.Export?.Task.State);
        Finish();
    }

    [Theory]
    [InlineData(SlotTaskState.Copying, 400)]
    [InlineData(SlotTaskState.Following, 1)]
    public void A_busy_target_hurries_when_writes_to_the_slots_pile_up(SlotTaskState state, int valueBytes)
    {
        const int MeasuredMs = 20;
        // Its slot has been copied while the source is still at the others.
        string key = Keys.MinBy(static key => SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value)!;
        _from.Run($"SET {key} 0");
        _to.Run($"CLUSTER MIGRATION IMPORT 0 {LastSlot}");
        Assert.NotEqual(-1, _net.RunUntil(() => _source.Node.SlotMigrations!.Export?.Task.State == state, 1_000));
        if (state == SlotTaskState.Copying) _net.Run(3);
        // Time is counted work: a command takes some readings of the clock, and every millisecond of the net is one of clients.
        _target.ForgetReadings();
        _target.TickNs = 10_000;
        for (int i = 0; i < 16_000; i++) _from.Run($"SET {key} {new string('v', valueBytes)}");
        _net.Run(3);
        long beforeNs = _target.Node.State.Statistics.BackgroundNs, clientsBeforeNs = ((IHost)_target).Ticks() - beforeNs;
        for (int i = 0; i < MeasuredMs; i++, _net.Run(1)) _to.Run("PING");
        long afterNs = _target.Node.State.Statistics.BackgroundNs, clientsNs = ((IHost)_target).Ticks() - afterNs - clientsBeforeNs;
        Assert.InRange(afterNs - beforeNs, clientsNs, 3 * clientsNs);
        Finish();
    }

    [Fact]
    public void A_move_ends_although_more_is_always_on_its_way_than_a_level_target_may_lack()
    {
        string key = Keys.First(), value = new('v', 100_000);
        _to.Run($"CLUSTER MIGRATION IMPORT 0 {LastSlot}");
        SlotTask task = _target.Node.SlotMigrations!.Tasks[^1];
        NetClient writer = _source.Connect();
        bool isAnswered = true;
        for (int ms = 0; ms < 3_000 && !task.IsOver; ms++)
        {
            if (isAnswered || writer.Read().Length > 0) isAnswered = writer.Call("SET", key, value).Length > 0;
            _net.Run(1);
        }

        Assert.Equal(SlotTaskState.Completed, task.State);
    }

    private void Finish()
    {
        SlotTask task = _target.Node.SlotMigrations!.Tasks[^1];
        Assert.NotEqual(-1, _net.RunUntil(() => task.IsOver, 20_000));
        Assert.True(task.State == SlotTaskState.Completed, task.Message);
    }
}
