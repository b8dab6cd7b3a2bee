using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Each kind of <see cref="LongCommand"/> loses its terminal halfway, and meets each other kind there.</summary>
internal static class Interruptions
{
    private const int UnattendedMs = 30_000, LongestPauseMs = 10_000;

    // Two commands are prepared and completed in this order. A restore is last, since it empties the cluster and needs a source.
    private static readonly Kind[] Kinds =
    [
        new("Switch", LongSwitch.Around, Features.Standby),
        new("Drain", LongDrain.Around),
        new("Rotation", LongRotation.Around),
        new("Restore", LongRestore.Around, Features.Backup),
    ];

    /// <summary>They have names such as <c>AbandonRestore</c> and <c>RotationDuringRestore</c>.</summary>
    public static IEnumerable<Operation<ManagedLife>> Operations =>
    [
        .. Kinds.Select(static kind => new Operation<ManagedLife>(life => Abandon(life, kind), kind.Needs)
        {
            Name = $"Abandon{kind.Name}",
            IsWatched = false,
        }),
        .. Kinds.SelectMany(static first => Kinds.Except([first]), static (first, second) =>
            new Operation<ManagedLife>(life => Overlap(life, first, second), first.Needs | second.Needs)
            {
                Name = $"{second.Name}During{first.Name}",
                IsWatched = false,
            }),
    ];

    // The command is repeated only after the checks, for the sake of the next episode.
    private static void Abandon(ManagedLife life, Kind kind) => kind.Around(life, command =>
    {
        VirtualTool tool = command.BeginAndPause();
        if (!tool.HasEnded) life.Count(ManagedEvent.CommandAbandoned);
        Result result = life.Operator.Await(tool, killAfterMs: 1);
        command.Resume();
        life.Episode.AwaitFaults();
        if (!result.IsOk)
        {
            Ambient.Sleep(UnattendedMs);
            life.Check(command.CheckAbandoned);
        }

        command.Complete(result);
    });

    private static void Overlap(ManagedLife life, Kind first, Kind second)
    {
        Kind[] kinds = [.. Kinds.Intersect([first, second])];
        kinds[0].Around(life, outer => kinds[1].Around(life, inner =>
        {
            Dictionary<LongCommand, Result> results = kinds[0] == first ? RunBoth(life, outer, inner) : RunBoth(life, inner, outer);
            outer.Complete(results[outer]);
            inner.Complete(results[inner]);
        }));
    }

    // The second may wait or be refused, but it must not make the first fail.
    private static Dictionary<LongCommand, Result> RunBoth(ManagedLife life, LongCommand first, LongCommand second)
    {
        VirtualTool paused = first.BeginAndPause(), other = second.Begin();
        if (!paused.HasEnded) life.Count(ManagedEvent.CommandsOverlapped);
        other.WaitForExit(life.Dice.OneIn(3) ? life.Dice.Between(10, LongestPauseMs) : LongestPauseMs);
        first.Resume();
        Result result = life.Operator.Await(paused);
        life.Check(() => ClusterLife.Require(result.IsOk || life.Episode.HasFaults, Rule.NoDeadEnd,
            $"{paused.Arguments[0]} fails beside {other.Arguments[0]}: {result.Error}"));
        life.Source.IsDisturbed = true;
        return new() { [first] = result, [second] = life.Operator.Await(other) };
    }

    private sealed record Kind(string Name, Action<ManagedLife, Action<LongCommand>> Around, Features Needs = Features.None);
}
