using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Transfer;

/// <summary>Reports what the follower does, in its log and for <c>hexad status</c>.</summary>
internal sealed class FollowerStatus(ImportTarget target, ImportAdvice advice, ClusterLog log)
{
    private const int LogLineMs = 10_000;

    private string _warning = "", _followed = "";
    private long _printAtMs;

    /// <summary>Whether all streams were followed when it last reported.</summary>
    public bool IsFollowing => _followed.Length > 0;

    private long KeyCount => target.Shards.Sum(static shard => shard.KeyCount);

    public void Show(IReadOnlyList<ShardStream> streams, SourceView view, string? loss)
    {
        if (loss is null && streams.All(static stream => stream.IsStreaming))
        {
            ShowLag(streams, view);
            return;
        }

        _followed = "";
        string? problem = view.Problem ?? streams.Select(static stream => stream.Problem).FirstOrDefault(static it => it is not null);
        if (loss is not null) ShowLoss(loss);
        else if (problem is not null) Wait($"Waiting for the source: {problem}");
        else ShowCopy(view);
    }

    public void ShowCopy(SourceView view)
    {
        _followed = "";
        advice.Progress.Copying(KeyCount, view.KeyCount);
    }

    public void Wait(string reason)
    {
        advice.Progress.Waiting(reason);
        Warn($"{reason}.");
    }

    private void ShowLoss(string loss)
    {
        advice.Progress.NeedsConsent(loss);
        Warn($"{loss}. The cluster may have the only copy, and keeps it. The import goes on if a member with that history takes over.\n"
            + (target.Copy.HasAllSlots ? $"To open the cluster with what it has: {advice.CutOver} {log.Option("accept-loss")}\n" : "")
            + $"That copy lacks all later writes. To delete it, and take what the source has now: {advice.DropCopy}");
    }

    private void ShowLag(IReadOnlyList<ShardStream> streams, SourceView view)
    {
        string followed = string.Join(", ", streams.Select(static stream => stream.Primary!.Address));
        if (followed != _followed) log.Step($">>> Following {_followed = followed}. Leave this running. To finish, run: {advice.CutOver}");
        if (view.Shards.FirstOrDefault(static shard => shard.Primary is null) is { } silent)
        {
            Wait($"The lag is unknown: {silent.Problem}");
            return;
        }

        if (view.Problem is { } problem) Warn($"A cut-over would have to wait: {problem}.");
        else _warning = "";
        long bytes = streams.Sum(static stream => stream.LagBytes);
        long? lagMs = streams.Any(static stream => stream.LagMs is null) ? null : streams.Max(static stream => stream.LagMs);
        advice.Progress.Following(KeyCount, lagMs, bytes, view.Problem);
        if (Ambient.NowMs < _printAtMs) return;
        _printAtMs = Ambient.NowMs + (log.Console.OutputIsTerminal ? 0 : LogLineMs);
        string time = bytes == 0 ? "0 s" : lagMs is { } known ? $"up to {StandbyText.Seconds(known)}" : "an unknown time";
        log.Status($"Lag: {time}, {bytes} bytes. The cluster has {KeyCount} keys.");
    }

    private void Warn(string text)
    {
        if (text != _warning) log.Note($"*** {_warning = text}");
    }
}
