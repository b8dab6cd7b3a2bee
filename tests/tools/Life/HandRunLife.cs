using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

internal enum HandRunEvent
{
    SingleShard,
    ToolKilled,
    AdviceFollowed,
    OrdinaryPortAdvised,
    LossConfirmed,
    LostSlotsRestored,
    LaggingBackupAwaited,
    RestoredToLatest,
    RestoredToTime,
}

/// <summary>
/// The life of a cluster that an operator runs with <c>hexad cli --cluster</c>. It has durable shards, <c>primary-port</c>, users, key
/// groups, an index and the log of changes, and perhaps a backup and a standby.
/// </summary>
internal sealed class HandRunLife : ClusterLife
{
    private Side _source;

    public HandRunLife(IWorld world, LifePlan plan, Story story) : base(world, plan, story)
    {
        Settings = new Settings(Dice, plan);
        (_source, Standby, Rehearsal) = (new Side(this, 1), new Side(this, 2), new Side(this, 3));
        (Operator, Backup, Hazards) = (new Operator(this), new BackupService(this), new Hazards(this));
    }

    public Settings Settings { get; }

    public override Side Source => _source;

    /// <summary>It has no machines in a life without <see cref="Features.Standby"/>.</summary>
    public Side Standby { get; private set; }

    /// <summary>Where backups are restored to check them.</summary>
    public Side Rehearsal { get; }

    public Side[] Sides => Has(Features.Standby) ? [Source, Standby] : [Source];

    public Side AnySide => DrawSide(Dice);

    public Machine[] Machines => [.. Sides.SelectMany(static side => side.Machines)];

    public Operator Operator { get; }

    public BackupService Backup { get; }

    public Hazards Hazards { get; }

    public Side DrawSide(Dice dice) => dice.Of(Source, Source, Sides[^1]);

    /// <summary>After a switch or a promotion, the clients and a new backup move to the new source.</summary>
    public void ExchangeRoles()
    {
        (_source, Standby) = (Standby, Source);
        Writers.Targets = null;
        if (Has(Features.Backup)) Backup.BeginAnew();
    }

    public override Login LoginFor(Role role, Endpoint endpoint)
    {
        string user = role switch { Role.Application => "app", Role.Reader => "reader", _ => "operator" };
        return new Login(user, Settings.Password, World.Tls) { SeesCluster = endpoint.Port == Machine.Port };
    }

    public override void Mend() => Operator.Mend();

    public override void CheckHealth()
    {
        foreach (Side side in Sides) side.Tidy();
        HealthChecks.Run(this);

        // The next episode may destroy a shard, and counts on the backup for all earlier writes.
        bool mayLag = Episode.Faults.Any(static fault => fault.Harm == Harm.BackupLag);
        if (IsRestoreDue || mayLag) BackupChecks.Run(this);
        if (mayLag) Count(HandRunEvent.LaggingBackupAwaited);
        Hazards.Clear();
    }

    protected override void Create()
    {
        Tell($"{Settings}");
        if (Settings.IsSingleShard) Count(HandRunEvent.SingleShard);
        Creation.Create(this, Source, Source.Add(Settings.IsSingleShard ? 3 : Dice.Of(4, 4, 6)));
        StartClients();
        if (Has(Features.Backup)) Backup.BeginAnew();
        if (Has(Features.Standby))
        {
            Creation.Create(this, Standby, Standby.Add(Settings.IsSingleShard ? 3 : 4));
            Operator.Achieve(Standby, () => $"standby {Standby} {Source}");
        }

        foreach (Side side in Dice.OneIn(3) ? Sides : []) Operator.Achieve(side, () => $"shared-settings {side.AnyOrdinaryPort} on");
    }

    protected override Strike Aim(Fault fault, Dice dice)
    {
        var strike = new NodeStrike(this, dice);
        Hazards.Add(fault, strike);
        return strike;
    }
}
