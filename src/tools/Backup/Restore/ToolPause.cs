using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>
/// Pauses applications for a restore of the cluster tool. That has no record, so each node keeps the pause by itself. It outlasts a
/// command that stops halfway, and ends when the same keys, or all, have been restored.
/// </summary>
internal sealed class ToolPause(RestoreSource source, ClusterLog log)
{
    private readonly ClusterRequest _request = source.Request;

    // Those that this command may have paused.
    private readonly List<ClusterNode> _paused = [];
    private readonly List<string> _faults = [];
    private ClusterMap? _map;
    private bool _isInherited, _hasEnded;

    // Empty for all keys.
    private string Selection => string.Join('\n',
    [
        _request.Databases, source.LimitingSlots?.Describe(','), _request.OnlyRegrouped ? $"by {_request.RegroupedBy}" : null,
        source.IsOfOneNode || !source.IsComplete ? Path.GetFullPath(source.Path) : null, .. _request.Patterns,
    ]).TrimEnd('\n');

    private bool WasPaused => _map!.Nodes.Any(static node => node.IsPausedForRestore);

    private string Name => $"{Crc64.Of(LosslessUtf8.GetBytes(Selection)):x}";

    private AdvisedCommand Resumption => FactFindings.EndOfToolPause(log.Commands, _map!.Nodes[0].Address);

    /// <summary>Takes the connections of the restore.</summary>
    public void Use(ClusterMap map) => (_map = map).FindPaused();

    /// <summary>False after an error, which is printed.</summary>
    public bool Begin()
    {
        log.Step($">>> Pausing applications. If this command stops halfway, repeat it, or resume them with: {Resumption}");
        List<ClusterNode> nodes = [.. _map!.Nodes];
        if (!Enter(PauseStage.Pops, nodes)) return false;
        if (nodes.Count > 0) Ambient.Sleep(RestorePause.RecordingMs);
        if (!Enter(PauseStage.All, nodes)) return false;
        if (_map.Nodes.Except(nodes).FirstOrDefault() is { } other)
        {
            log.Warn($"*** {other.Address} is no Hexad of this release, and cannot pause applications. Those that are running see "
                + "partial data until the restore ends.");
        }

        return true;
    }

    /// <summary>For when all chosen keys have arrived. <see cref="TryEnd"/> reports its failures.</summary>
    public void Resume() => End(WasPaused ? _map!.Nodes : _paused, Selection == "" ? [] : [Name]);

    /// <summary>Resumes applications, unless they would see a part of the data; false after an error, which is printed.</summary>
    public bool TryEnd(RestoreOutcome outcome)
    {
        if (_map is null) return true;
        if (outcome == RestoreOutcome.Whole) Resume();
        else if (outcome == RestoreOutcome.Refused && !_isInherited) End(_paused, [Name]);
        if (_faults is [var fault, ..]) log.Bad($"[ERR] Applications may still be paused. {fault}\nThis resumes them: {Resumption}");
        else if (_paused.Count > 0 || (WasPaused && _map.FindPaused().Exists(static node => node.IsPausedForRestore)))
            log.Warn($"*** Applications stay paused, since a restore is unfinished. To resume them with the data as it is: {Resumption}");
        return _faults.Count == 0;
    }

    // Redis lacks the subcommand, and the previous release its arguments.
    private static bool IsUnknown(Reply reply) => reply.IsError && (reply.StartsWith("ERR unknown"u8) || reply.StartsWith("ERR Unknown"u8)
        || reply.StartsWith("ERR syntax"u8));

    // It removes the nodes that do not know the command.
    private bool Enter(PauseStage stage, List<ClusterNode> nodes)
    {
        string[] command = ["CLUSTER", "FACTS", "PAUSE", Codes.Of(stage), Name, .. _request.Patterns];
        foreach (ClusterNode node in nodes.ToList())
        {
            bool isPaused = node.TryRequest(out Reply reply, out string fault, "CLIENT", "CAPA", "cluster")
                && node.TryRequest(out reply, out fault, command);
            if (stage == PauseStage.Pops && (isPaused || !reply.IsError)) _paused.Add(node);
            if (isPaused) _isInherited |= stage == PauseStage.Pops && reply.Integer == 0;
            else if (IsUnknown(reply)) nodes.Remove(node);
            else
            {
                log.Bad($"[ERR] {node.Address} does not pause applications: {fault}\nNo key was changed. To restore without a pause, stop "
                    + $"the applications, and add {log.Option("no-pause")}.");
                return false;
            }
        }

        return true;
    }

    private void End(IEnumerable<ClusterNode> nodes, string[] name)
    {
        if (_hasEnded) return;
        string[] command = ["CLUSTER", "FACTS", "PAUSE", Codes.Of(PauseStage.None), .. name];
        _faults.AddRange(nodes.Select(node => FaultOf(node, command)).OfType<string>());
        _paused.Clear();
        _hasEnded = true;
    }

    // An idle connection may have timed out. A node that no longer runs has lost its pause.
    private string? FaultOf(ClusterNode node, string[] command)
    {
        if (node.TryRequest(out Reply reply, out string fault, command) || IsUnknown(reply)) return null;
        if (reply.IsError) return $"{node.Address}: {fault}";
        using ClusterNode? again = NodeLoader.Load(node.Endpoint, _request.Credentials, out ClusterError? error);
        return again is null ? (error!.IsAbsent ? null : error.Message)
            : again.TryRequest(out _, out fault, command) ? null : $"{node.Address}: {fault}";
    }
}
