using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>
/// Pauses applications for a restore of the cluster tool. That has no record, so each node keeps the pause by itself. It outlasts a
/// command that stops halfway, and ends with the next one that succeeds.
/// </summary>
internal sealed class ToolPause(ClusterMap map, ClusterRequest request, ClusterLog log)
{
    private readonly bool _isInherited = map.Nodes.Any(static node => node.IsPausedForRestore);
    private bool _hasBegun;

    public PlanStep FirstStep => new(RestorePause.Action, RestorePause.TextFor(request.Patterns), Begin);

    private AdvisedCommand Resumption => FactFindings.EndOfToolPause(log.Commands, map.Nodes[0].Address);

    /// <summary>Resumes applications, unless they would see a part of the data; false after an error, which is printed.</summary>
    public bool TryEnd(RestoreResult result)
    {
        if (!_hasBegun && !_isInherited) return true;
        if (result.Outcome == RestoreOutcome.Partial || (result.Outcome == RestoreOutcome.Refused && _isInherited))
        {
            log.Warn($"*** Applications stay paused until a restore is complete. To resume them with the data as it is: {Resumption}");
            return true;
        }

        // Idle connections may have timed out.
        using ClusterMap? present = ClusterMap.Load(map.Nodes[0].Endpoint, request.Credentials, out ClusterError? error, IsGone);
        string? fault = present is null ? error!.Message
            : present.Nodes.Where(static node => node.IsHexad()).Select(Resume).OfType<string>().ToList().FirstOrDefault();
        if (fault is not null) log.Bad($"[ERR] Applications may still be paused. {fault}\nThis resumes them: {Resumption}");
        return fault is null;

        static bool IsGone(NodeView view) => view.IsGone;
    }

    private static string[] Command(PauseStage stage, params IEnumerable<string> patterns) =>
        ["CLUSTER", "FACTS", "PAUSE", Codes.Of(stage), .. patterns];

    // A node that does not know the command has no such pause.
    private static string? Resume(ClusterNode node) =>
        node.TryRequest(out Reply reply, out string fault, Command(PauseStage.None)) || IsUnknown(reply) ? null
        : $"{node.Address}: {fault}";

    private static bool IsUnknown(Reply reply) => reply.IsError && reply.StartsWith("ERR "u8);

    private bool Begin()
    {
        log.Step($">>> Pausing applications. If this command stops halfway, repeat it, or resume them with: {Resumption}");
        List<ClusterNode> nodes = [.. map.Nodes];
        // Going back to the first stage would show the partial data of the earlier command.
        if (!_isInherited && !Enter(PauseStage.Pops, nodes)) return false;
        if (_hasBegun) Ambient.Sleep(RestorePause.RecordingMs);
        if (!Enter(PauseStage.All, nodes)) return false;
        if (map.Nodes.Except(nodes).FirstOrDefault() is { } other)
        {
            log.Warn($"*** {other.Address} is no Hexad of this release, and cannot pause applications. Those that are running see "
                + "partial data until the restore ends.");
        }

        return true;
    }

    // It removes the nodes that do not know the command.
    private bool Enter(PauseStage stage, List<ClusterNode> nodes)
    {
        // An earlier command may have left other keys unfinished.
        IEnumerable<string> patterns = _isInherited ? [] : request.Patterns;
        foreach (ClusterNode node in nodes.ToList())
        {
            if (node.TryRequest(out Reply reply, out string fault, "CLIENT", "CAPA", "cluster")
                && node.TryRequest(out reply, out fault, Command(stage, patterns))) _hasBegun = true;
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
}
