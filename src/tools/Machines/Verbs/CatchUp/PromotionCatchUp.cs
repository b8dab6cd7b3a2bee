using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Compares a standby with what is left of its source, with its backup, and with the other standbys.</summary>
internal sealed class PromotionCatchUp(CommandLine line, RegionRoles roles, ClusterRequest request)
{
    private const int AnswerMs = 3000;

    private readonly CatchUpCommand _catchUp = new(line, OperationKind.Promotion);
    private CatchUpOrder? _order;
    private KnownRegion? _runningSource;

    private bool IsOwnRegion => roles.Subject.Id == line.Machine.Settings.Cluster;

    /// <summary>Precedes the promotion's question. One refusal has the losses that it finds and the given ones.</summary>
    public void Review(Loss[] others)
    {
        _catchUp.OtherLosses.AddRange(others);
        FindNewest();
        Consent.Require(line, _catchUp.OtherLosses);
    }

    private void FindNewest()
    {
        if (roles.StatusOf(roles.Subject) is not { IsStandby: true } status) return;
        KnownRegion? source = roles.SourceOf(roles.Subject);
        if (source is not null && roles.StatusOf(source) is { IsStandby: false } && status is { ReachesSource: true, LagMs: { } lagMs })
        {
            line.Print($"The newest data is in the region {source.Name}, {StandbyText.Seconds(lagMs)} ahead, and this standby still "
                + $"follows it. To keep that region as the standby: {line.Typed($"switch {roles.LabelOf(roles.Subject)}")}");
            if (request.Fence == true && !_catchUp.IsSkipped) _runningSource = source;
            return;
        }

        DataSourceObserver observer = _catchUp.NewObserver();
        foreach (RegionProfile profile in source is null ? roles.ForgottenProfiles() : [roles.ProfileOf(source)])
        {
            if (profile.BackupPlace is { } place)
                observer.AddBackup(place, profile.Id, host => source is not null && roles.Answers(source, host));
        }

        foreach (KnownRegion other in roles.Others.Where(other => other != source)) observer.AddRegion(other, mayTakeWrites: true);
        var copy = CopyPosition.Of(status);
        // A node that has restarted alone shows its position, but not the facts by which a region counts as answering.
        if (source is not null && roles.StatusOf(source) is null)
            observer.AddStoppedSource(source, [.. source.FirstNodes(), .. roles.NodesOf(source)], copy);
        _order = _catchUp.Compare([copy], observer.Await(), source is null ? null : DoubtAbout(source));
        if (_order is not null && !IsOwnRegion)
            throw new MachineException($"Nothing was changed. To catch up, run this command on {roles.NodeOf(roles.Subject).Host}.");
    }

    /// <summary>Precedes the order that opens the region.</summary>
    public void BeforeOpening()
    {
        if (_runningSource is not null) AwaitLastWrite(_runningSource);
        if (_order is null) return;
        Endpoint[] living = [.. QuickCalls.Ask(line.Machine, roles.NodesOf(roles.Subject), AnswerMs, ["PING"]).Keys];
        PendingCatchUp.Begin(line.Machine, _order, living);
    }

    /// <inheritdoc cref="CatchUpCommand.Finish"/>
    public int Finish(int exitCode)
    {
        // This machine's region may have stopped, and its records are not those of the promoted one.
        if (!IsOwnRegion) return exitCode;
        // The source may have returned for a moment, and sent more than the backup has.
        if (exitCode == 0 && !line.Has(ToolCall.DryRun.Name)
            && PendingCatchUp.On(line.Machine) is { Kind: OperationKind.Promotion } pending
            && !CopyPosition.Of(DataSource.Of(roles.Subject).AskRegion(line.Machine).Status).IsWithin(pending.Copy.Era, pending.Stamp))
        {
            line.Print($"This region has got later writes than {pending.Newest.Title} meanwhile, and needs no catch-up.");
            PendingCatchUp.End(line.Machine, roles.NodesOf(roles.Subject));
        }

        return _catchUp.Finish(exitCode);
    }

    // If the source is lost meanwhile, the next run compares with its backup.
    private void AwaitLastWrite(KnownRegion source)
    {
        ClusterLog log = line.Log(roles.Commands);
        using var standby = new Side(roles.ClientPortOf(roles.Subject), request, log);
        if (standby.Open() is null) throw new MachineException($"The state of {roles.Subject.Name} is unknown, so it stays a standby.");
        var lastWrite = new LastWrite(standby, roles.ClientPortOf(source), request, log) { Name = source.Name, HasOtherSources = true };
        if (lastWrite.Await() is { } refusal) throw new MachineException(refusal, ErrorCode.NotConfirmed);
    }

    // A standby has a key from its set-up if its source had a bucket then, and learns the address a moment later.
    private string? DoubtAbout(KnownRegion source) =>
        roles.StatusOf(source) is { IsStandby: false } && request.Fence == true
            ? $"The region {source.Name} answers and may have newer data, but this standby does not follow it now."
        : !roles.HasProfileOf(source) && line.Machine.FindSecret(BackupTarget.KeySecret) is not null
            ? $"The backup of {source.Name} may have newer data, but this standby has not learned where that is." : null;
}
