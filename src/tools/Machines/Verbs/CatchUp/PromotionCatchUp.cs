using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Compares a standby with what is left of its source, with its backup, and with the other standbys.</summary>
internal sealed class PromotionCatchUp(CommandLine line, RegionRoles roles)
{
    private const int AnswerMs = 3000;

    private readonly CatchUpOffer _offer = new(line, OperationKind.Promotion);
    private CatchUpOrder? _order;

    private bool IsOwnRegion => roles.Subject.Id == line.Machine.Settings.Cluster;

    /// <summary>Precedes the promotion's question.</summary>
    public void Review()
    {
        if (roles.StatusOf(roles.Subject) is not { IsStandby: true } status) return;
        KnownRegion? source = roles.SourceOf(roles.Subject);
        if (source is not null && roles.StatusOf(source) is { IsStandby: false })
        {
            if (status is { LagMs: { } lagMs, NeedsOperator: false })
            {
                line.Print($"The newest data is in the region {source.Name}, {StandbyText.Seconds(lagMs)} ahead, and this standby still "
                    + $"follows it. To lose no write: {line.Typed($"switch {roles.LabelOf(roles.Subject)}")}");
                return;
            }

            line.Print($"*** The region {source.Name} answers and may have newer data, but this standby does not follow it now. "
                + "No catch-up takes data from it.");
        }

        DataSourceObserver observer = _offer.NewObserver();
        if (source is not null && roles.ProfileOf(source).BackupPlace is { } place) observer.AddBackup(place, source.Id);
        foreach (KnownRegion other in roles.Others.Where(other => other != source)) observer.AddRegion(other);
        var copy = CopyPosition.Of(status);
        // A node that has restarted alone shows its position, but not the facts by which a region counts as answering.
        if (source is not null && roles.StatusOf(source) is null)
            observer.AddStoppedSource(source, [.. source.FirstNodes(), .. roles.NodesOf(source)], copy);
        _order = _offer.Compare([copy], observer.Await());
        if (_order is not null && !IsOwnRegion)
            throw new MachineException($"Nothing was changed. To catch up, run this command on {roles.NodeOf(roles.Subject).Host}.");
    }

    /// <summary>Precedes the order that opens the region.</summary>
    public void BeforeOpening()
    {
        if (_order is null) return;
        Endpoint[] living = [.. QuickCalls.Ask(line.Machine, roles.NodesOf(roles.Subject), AnswerMs, ["PING"]).Keys];
        PendingCatchUp.Begin(line.Machine, _order, living);
    }

    /// <inheritdoc cref="CatchUpOffer.Finish"/>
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

        return _offer.Finish(exitCode);
    }
}
