using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>Runs the <see cref="SourceWatch"/>. Closing a server twice does no harm, so the machines need not agree on one.</summary>
internal sealed class SourceWatchDuty(MachineDirectory machine) : IDisposable
{
    // The machine that ran the import looks in each run, and the others in one of this many.
    private const int PauseMs = 1000, RunsOfOthers = 5;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private readonly Dictionary<string, long> _loadingSeconds = [];
    private long _runCount;

    public Duty Duty => new("import-source", PauseMs, Run) { Resources = this };

    public void Dispose() => _node.Dispose();

    private void Run(DutyContext context)
    {
        if (Retirement.HasRetired(machine) || !SourceSecrets.NamesOn(machine).Any() || _node.KnownGoal() is null) return;
        if (_node.Known(ClosedServers.Entry) is not { } text) return;
        var watched = new ClosedServers(text);
        ClosedServer[] ended = watched.HasExpired ? [.. watched.All] : Look(watched, context);
        if (watched.Without(ended) is var rest && rest != text) _node.Facts.TrySet(ClosedServers.Entry, text, rest);
    }

    // Returns the servers whose watch is over.
    private ClosedServer[] Look(ClosedServers watched, DutyContext context)
    {
        string address = machine.Settings.Address;
        if (ImportGoal.Parse(_node.Known(ImportGoal.Entry)) is not { Stage: ImportStage.Done or ImportStage.Ended } goal) return [];
        if (!goal.CanBeReadOn(address) || (goal.Machine != address && ++_runCount % RunsOfOthers != 0)) return [];
        if (SourceSecrets.RequestFor(machine, goal) is not { } request) return [];
        var log = new ClusterLog(context.Console, CommandText.Verbs);
        var watch = new SourceWatch(_node.Node, HostNameGuard.AddTo(request, log), log, _loadingSeconds);
        ClosedServer[] ended = [.. watched.All.Where(server => !watch.Look(server))];
        context.Console.Flush();
        return ended;
    }
}
