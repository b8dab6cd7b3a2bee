using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;
using Hexad.Tls;

namespace Hexad.Life;

internal enum ManagedEvent
{
    SingleShard,
    ShardDivided,
    DivisionUndone,
    FormedUnderFault,
    CommandKilled,
    CommandRepeated,
    CommandAbandoned,
    CommandsOverlapped,
    RemedySucceeded,
    OperationWatched,
    WrittenAfterOk,
    ServerLostAfterOk,
    Joined,
    Drained,
    DrainCanceled,
    EmptiedShardRefilled,
    Resized,
    ResizeUndone,
    Retired,
    Repaired,
    LateStepRefused,
    PowerCutAfterRotation,
    RotationMissed,
    RelayedToRebootedPrimary,
    BackupTakenOver,
    UnsentHistoryKept,
    RestoredUnderFault,
    RestoredFromBucket,
    RestoredFromDirectory,
    DiskLostUnderMajority,
}

/// <summary>
/// The life of a cluster of <c>hexad create</c>. The real commands set its machines up, and their real services run them,
/// with TLS, the manager and the backup. It needs the simulator.
/// </summary>
internal sealed class ManagedLife : ClusterLife
{
    /// <summary>The value of <c>--lost-after</c>.</summary>
    public const int DelayMs = 15_000;

    private const int RepairMs = 120_000, EpisodesPerLoss = 8;

    private readonly ClientTls _tls;
    private Region _source;

    public ManagedLife(IWorld world, LifePlan plan, Story story) : base(world, plan, story)
    {
        Simulator = (VirtualWorld)world;
        IsSingleShard = plan.Shape == Shape.SingleShard;
        MayCommitByMajority = plan.Verb != SetupVerb.CreateAll;
        _source = new Region(this, 1);
        Standby = Has(Features.Standby) ? new Region(this, 2) : null;
        (Operator, Steps, Backups) = (new ManagedOperator(this), new ManagerSteps(this), new BackupPlaces(this));
        _tls = new ClientTls(new TlsContextOptions { AuthorityFile = TrustFile }, null);
        Simulator.Journal = NoteOutput;
        // Long waits are frequent here, and each write wakes nine nodes or more.
        Writers.PauseMs = 1000;
        Simulator.HexadStarted += tool => PlantedFaults.Put(plan.Plant, tool);
    }

    public VirtualWorld Simulator { get; }

    public bool IsSingleShard { get; }

    public bool MayCommitByMajority { get; set; }

    /// <summary>The verb with the flag for this life's shape.</summary>
    public string SetupCommand => (Plan.Verb, IsSingleShard) switch
    {
        (SetupVerb.Create, false) => "create --sharded",
        (SetupVerb.CreateAll, false) => "create --sharded --replicas 1",
        _ => "create",
    };

    public override Region Source => _source;

    public Region? Standby { get; private set; }

    public Region[] Regions => Standby is null ? [Source] : [Source, Standby];

    public Region AnyRegion => DrawRegion(Dice);

    public Server[] Members => [.. Regions.SelectMany(static region => region.Members)];

    public ManagedOperator Operator { get; }

    public ManagerSteps Steps { get; }

    public BackupPlaces Backups { get; }

    public ListedTimes Listed => field ??= new ListedTimes(this);

    /// <summary>The one that the applications have.</summary>
    public string Password { get; private set; } = "";

    /// <summary>Their copy of <c>ca.crt</c>.</summary>
    private string TrustFile => $"{World.Folder}/ca.crt";

    /// <summary>Waits for what the cluster must do without a command.</summary>
    public static void AwaitRepair(Func<string?> check) => Eventually(Rule.NoDeadEnd, RepairMs, check);

    /// <summary>Gives the applications the password and the authorities that a server has now.</summary>
    public void UpdateClients(Server server)
    {
        Password = server.Read($"secrets/{MachineSecrets.Password}")!.TrimEnd();
        Files.WriteAllText(TrustFile, server.Read("ca.crt")!);
    }

    /// <summary>Waits until the faults of the episode are over, and the cluster is whole again.</summary>
    public void ComeToRest()
    {
        if (!Episode.HasFaults && !Regions.Any(static region => region.IsDisturbed)) return;
        Episode.AwaitFaults();
        // What follows would otherwise count as a second fault at the same time, which excuses any outage.
        Ambient.Sleep(Outages.RecoveryMs);
        Mend();
    }

    /// <summary>Lets a further fault strike a server within a time, for what the faults of the episode come too early.</summary>
    public void StrikeSoon(Server server, int withinMs)
    {
        (Fault fault, var strike) = (Dice.Of(ServerFaults.OfMachines), new ServerStrike(this, Dice.Split(), server));
        Episode.StartFault(() =>
        {
            Ambient.Sleep(strike.Dice.Between(100, withinMs));
            Tell($"! {fault.Name} begins at {strike}");
            using (Outages.Allow(fault.Impact, strike.Cluster)) fault.Play(strike);
            Tell($"! {fault.Name} ends");
        });
    }

    /// <summary>No node of these servers may take a login.</summary>
    public void RequireRefused(Server[] servers, string user, string password)
    {
        ComeToRest();
        foreach (Endpoint node in servers.SelectMany(static server => server.Nodes))
        {
            Reply reply = Call(node, "AUTH", user, password);
            Require(reply.StartsWith("WRONGPASS"u8), Rule.NoFalseOk, $"a revoked login of {user} at {node} gets: {reply.Text}");
        }
    }

    public void ExchangeRoles()
    {
        (_source, Standby) = (Standby!, Source);
        Writers.Targets = null;
    }

    public override Login LoginFor(Role role, Endpoint endpoint) =>
        endpoint.Host.StartsWith(Exports.Network, StringComparison.Ordinal) ? new("default", Password, null)
        : new("default", Password, _tls) { SeesCluster = IsSingleShard && endpoint.Port != MachineSettings.DefaultPort };

    public override void Mend() => Operator.Mend();

    public override void CheckHealth()
    {
        foreach (Region region in Regions) CheckMembers(region);
        if (Dice.OneIn(EpisodesPerLoss)) OkChecks.LoseAnyServer(this);
        Rotations.CheckSecrets(this);
        DataChecks.Run(this, Standby);
        if (Has(Features.Backup)) Listed.Check();
        if (IsRestoreDue) ManagedRestores.RestoreAfterFlush(this);
    }

    protected override void Create()
    {
        string backup = Has(Features.Backup) && Plan.Verb != SetupVerb.Run && Dice.OneIn(2) ? $" --backup {Backups.Draw()}" : "";
        if (IsSingleShard) Count(ManagedEvent.SingleShard);
        Form(Source, () => $"{SetupCommand} --lost-after {DelayMs / 1000}s{backup}");
        if (Plan.Verb == SetupVerb.CreateAll) CommitChanges.CommitOnAll(this);
        StartClients();
        if (Standby is not null) Form(Standby, () => $"create --standby-of {Operator.Token(Source)}");
        foreach (Region region in Has(Features.Backup) ? Regions : [])
            if (region != Source || backup.Length == 0) Backups.Assign(region, Backups.Draw());
    }

    protected override IDisposable Watch(Dice dice) => new Undo(new StatusWatcher(this, dice).Stop);

    protected override Strike Aim(Fault fault, Dice dice)
    {
        Region region = DrawRegion(dice);
        return new ServerStrike(this, dice, dice.OneIn(3) ? region.Leader : dice.Of(region.Members));
    }

    private static void CheckMembers(Region region)
    {
        string? lack = region.LackOfCopies();
        Require(lack is null, Rule.NoFalseOk, $"status says OK, but {lack}");
        string[] found = [.. region.Views().Select(static view => view.Address).Order(StringComparer.Ordinal)];
        Require(found.SequenceEqual(region.Members.SelectMany(static server => server.Nodes, static (_, node) => $"{node}")
            .Order(StringComparer.Ordinal)), Rule.NoFalseOk, $"status says OK, but the nodes are {string.Join(' ', found)}");
    }

    private Region DrawRegion(Dice dice) => dice.Of(Source, Source, Regions[^1]);

    private void Form(Region region, Func<string> init)
    {
        if (region.Deployment is not { } deployment) Install(region, init);
        else if (region == Source) ContainerOperations.Deploy(this, region);
        else DeployStandby(region, deployment);
        if (region == Source) UpdateClients(Source.Any);
        Operator.Mend(region);
    }

    private void DeployStandby(Region region, Deployment deployment)
    {
        deployment.Secrets["standby-token"] = Operator.Token(Source);
        deployment.Options.AddRange(["--standby-of", $"{Deployment.SecretsFolder}/standby-token"]);
        ContainerOperations.Deploy(this, region);
    }

    private void Install(Region region, Func<string> init)
    {
        Server[] founders = [.. Enumerable.Range(0, ClusterGoal.FewestMachines).Select(_ => region.Add())];
        Operator.Achieve(() => founders[0], init);
        founders[0].Standing = Standing.Member;
        if (Dice.OneIn(2))
        {
            Count(ManagedEvent.FormedUnderFault);
            StrikeSoon(Dice.Of(founders), withinMs: 8000);
        }

        foreach (Server server in founders[1..]) MachineChanges.Enter(this, server);
    }

    private void NoteOutput(Simulator.Virtual.Machine machine, string text)
    {
        Tell($"    {machine.Address}: {text}");
        Check(() => Require(!text.Contains(DutyProcess.BugNotice), Rule.NoCrash, text));
    }
}
