using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>The times that <c>hexad backup --list</c> has shown. All must stay: no life lasts until one ages out.</summary>
internal sealed partial class ListedTimes(ManagedLife life)
{
    private readonly List<Shown> _shown = [];

    /// <summary>Lists the source's backup, and remembers its ranges of times.</summary>
    public (long FromMs, long ToMs)[] List()
    {
        // Status is OK while a new backup begins. A bucket without a snapshot reports the time 1.
        ManagedLife.AwaitRepair(() => life.Backups.LackUntil(2));
        BackupAssignment backup = life.Source.Backup!;
        Server server = ManagedRestores.ServerFor(life);
        Result list = life.Operator.Type(server, "backup --list");
        (long FromMs, long ToMs)[] ranges = [.. Range().Matches(list.Output)
            .Select(static match => (TimeText.UnixMsOf(match.Groups[1].Value)!.Value, TimeText.UnixMsOf(match.Groups[2].Value)!.Value))];
        ClusterLife.Require(list.IsOk && ranges.Length > 0, Rule.NoFalseOk, $"a time is reported, but not listed: {list.Output}");
        foreach ((long fromMs, long toMs) in ranges)
            _shown.Add(new Shown(life.Source, backup.Target, backup.IsBucket ? null : server, fromMs, toMs));
        return ranges;
    }

    /// <summary>Tries a time of this or any earlier list. A dry run reads and checks all files of the restore.</summary>
    public void Check()
    {
        using IDisposable phase = life.Measure(Phase.Restores);
        List();
        // A directory is gone with its server.
        _shown.RemoveAll(static shown => shown.Holder is { } holder && !shown.Region.Members.Contains(holder));
        Shown drawn = life.Dice.Of<Shown>([.. _shown.Where(shown => shown.Region == life.Source)]);
        long untilMs = Draw(drawn.FromMs, drawn.ToMs);
        string place = drawn.Holder is null && drawn.Target == life.Source.Backup!.Target ? "" : $" {drawn.Target}";
        Result restore = life.Operator.Type(drawn.Holder ?? life.Source.Any, $"restore{place} --until {untilMs} --only-missing --dry-run");
        ClusterLife.Require(restore.IsOk, Rule.NoDestruction, $"a time that was listed cannot be restored: {restore.Error}");
    }

    /// <summary>A time of a range, and often one of its ends.</summary>
    public long Draw(long fromMs, long toMs) => life.Dice.Of(fromMs, toMs, fromMs + life.Dice.Below((int)(toMs - fromMs + 1)));

    [GeneratedRegex(@"\n  from (\S+) to (\S+)")]
    private static partial Regex Range();

    /// <summary><paramref name="Holder"/>: the server of a directory; null for a bucket.</summary>
    private sealed record Shown(Region Region, string Target, Server? Holder, long FromMs, long ToMs);
}
