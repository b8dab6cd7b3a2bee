using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary><c>hexad create</c> sets the first machine of a cluster up.</summary>
internal sealed class InitCommand(CommandLine line)
{
    private const string SingleShard = "--single-shard", Sharded = "--sharded";
    private const int MaxNodeCount = 32;

    internal const int MinPort = 1025, MaxPort = 55_000;

    // One thread loads a shard, and a new copy is sent as a whole.
    internal const long MaxAdvisedShardBytes = 25L << 30;

    public static readonly Flag NoClientTls = new("--no-client-tls", "", "Clients connect without TLS; with it, they use the port below");
    public static readonly Flag Cache = new("--cache", "", "Evicts keys when memory is full, and keeps no change log");

    public static readonly Flag LostAfter =
        new("--lost-after", "DURATION", "How long a machine may be down before its copies are rebuilt (default: 10m)");

    public static readonly Flag[] CreateFlags =
    [
        .. NewMachine.Flags,
        new(SingleShard, "", "One shard, with up to three copies (default, unless a backup or a standby's source has several)"),
        new(Sharded, "", "Several shards, for more than 25 GB or one core; allows --nodes, --replicas and --no-spares"),
        new("--cacert", "FILE", "The private CA of your own certificates, which the nodes then trust too"),
        NoClientTls,
        new("--port", "PORT", "The port for clients, with which all others move (default: 6379)"),
        Cache,
        new("--backup", "DIRECTORY|URL", "Keeps a continuous backup there, or in s3://BUCKET/PREFIX"),
        .. RebuildSource.Flags,
        new("--standby-of", "TOKEN|FILE", "Makes this cluster the standby of the one that has printed the token"),
        new("--nodes", "COUNT", "Nodes on each machine (default: 3)"),
        new("--node-memory", "SIZE", "maxmemory of each node (default: together about 75 % of this machine's memory; less below 1.6 GB)"),
        new("--replicas", "1|2", "Replicas of each shard; with 1, a repair runs on one disk (default: 2)"),
        new("--no-spares", "", "Uses all nodes for data, so that lost copies wait for a new machine"),
        LostAfter,
    ];

    private readonly NewMachine _new = new(line);

    // A container has the same command at each start.
    private readonly bool _isRestart = line.Has("--foreground") && line.Directory.Exists;

    private readonly bool _wasSetUp = line.Directory.Exists;

    // A machine that starts alone has finished the plan, and deleted its file, by the time of the report.
    private RebuildPlan? _rebuild;

    /// <summary>That of the applications; null for a random one. A standby and a rebuilt cluster inherit theirs.</summary>
    public string? Password { get; init; }

    private MachineDirectory Machine => line.Directory;

    /// <summary>Writes the directory, or checks the one of an earlier run.</summary>
    public void SetUp()
    {
        // A restarted container may not mean to.
        if (line.Has("--foreground") && !Machine.Exists && Retirement.HasRetired(Machine))
            line.Console.WriteError("Warning: This machine was taken out of its cluster, and now begins a new, empty one.\n");
        if (line.Has(SingleShard) && line.Has(Sharded)) throw new MachineException($"Give either {SingleShard} or {Sharded}.");
        RebuildSource.CheckFlags(line);
        JoinToken? token = line.Value("--standby-of") is { } text
            ? JoinToken.Parse(Files.Exists(text) ? Files.ReadAllText(text) : text) : null;
        if (Machine.Exists)
        {
            if (line.Has(Sharded) && Machine.IsSingleShard)
                throw new MachineException($"This machine is set up already, for a single shard. See '{line.Typed("scale")}'.");
            _new.RequireSame(WithOptions(Machine.Settings with { StandbyOf = token?.Cluster ?? Machine.Settings.StandbyOf }));
            if (line.Value("--backup") is { } wanted && BackupTarget.FirstOf(Machine)?.Target != BackupTarget.Normalize(wanted))
                throw new MachineException($"This machine is set up already. Use: {line.Typed($"backup {Invocation.Word(wanted)}")}");
            return;
        }

        _new.RequireUnusedDirectory();
        Invitation? source = token is null ? null : Invitation.Fetch(token);
        var backup = RebuildSource.Read(line);
        MachineSettings settings = WithOptions(Defaults(source, backup));
        if (settings.IsCache && (source is not null || line.Has("--backup")))
            throw new MachineException("A cache keeps no change log, which a backup and a standby need.");
        if (line.Has(SingleShard)) settings = settings with { IsDivided = false };
        settings = settings with { StartsAlone = settings.IsUndivided };
        if (settings.IsUndivided) RequireSingleShardFits(settings, source);
        _new.Reserve(settings).Dispose();
        if (source is not null) MachinePorts.CheckSource(source.Settings);
        Dictionary<string, string> secrets = SecretsFor(source);
        backup?.AddSecrets(secrets, settings.Cluster);
        _new.Write(settings, secrets, () =>
        {
            (_rebuild = backup?.PlanFor(settings))?.Save(Machine);
            StartupOptions.Adopt(Machine);
            SetupMarks.MarkFounder(Machine, source?.Services ?? []);
            if (line.Value("--backup") is not { } target) return;
            foreach ((string name, string secret) in BackupTarget.ForInit(Machine, target, line.Print)) Machine.WriteSecret(name, secret);
        });
    }

    /// <summary>What the operator needs next, once the service runs.</summary>
    public void Report(SetupState state)
    {
        MachineSettings settings = Machine.Settings;
        line.Print($"{settings.Address} runs {NewMachine.Nodes(settings)}. {state.Text}");
        if (_isRestart && state.Phase == SetupPhase.Member) return;
        bool isAlone = settings.StartsAlone && !_wasSetUp;
        if ((RebuildPlan.Of(Machine) ?? _rebuild) is { } plan)
        {
            line.Print(string.Join('\n', plan.Remarks));
            if (isAlone) RecoveryCheck.Run(line);
        }
        else if (isAlone)
        {
            long bytes = ClusterGoal.BytesThatFit(shardCount: 1, settings.NodeMemoryBytes);
            line.Print($"It has room for {SizeText.Of(bytes)} of data.");
            if (settings.StandbyOf.Length == 0 && AdviceOnShape(settings, bytes) is { } advice) line.Print(advice);
        }
        else if (state.Phase == SetupPhase.Waiting)
        {
            ClusterGoal goal = MachineSetup.GoalOf(settings, Enumerable.Repeat(settings.Address, ClusterGoal.FewestMachines));
            long bytes = ClusterGoal.BytesThatFit(goal.ShardsFor(goal.Machines), settings.NodeMemoryBytes);
            line.Print($"Three machines will hold {SizeText.Of(bytes)} of data, in {settings.ReplicaCount + 1} copies.");
            if (settings.StandbyOf.Length == 0 && AdviceOnShape(settings, bytes) is { } advice) line.Print(advice);
        }

        if (isAlone) line.Print(OneCopyNotice());
        if (state.Phase == SetupPhase.Waiting && settings.ReplicaCount == 1)
            line.Print($"{ResizePlan.CostOfTwoCopies} For three copies, run this after the joins: {line.Typed("scale --replicas 2")}");
        if (state.Phase == SetupPhase.Waiting || (isAlone && _rebuild is null)) ReportOptions(Preset.PendingOptionsOf(Machine));
        ClientPorts ports = ClientPorts.Of(Machine);
        string forClients = ports.HasSentinel ? $"{ports.PreferredPort} and {ports.SentinelPort}" : $"{ports.PreferredPort}";
        line.Print($"""
            {(isAlone ? "\nTo survive the loss of a machine, add two more." : "")}
            Open the ports {MachinePorts.Ranges(settings)} between the machines, and {forClients} for clients.
            {(_isRestart || !line.Console.OutputIsTerminal ? StepsWithoutSecrets() : StepsWithSecrets(KnownServices(state)))}
            After the joins, '{line.Typed("connect")}' prints settings with which clients survive the loss of a machine.
            """);
        if (BackupTarget.FirstOf(Machine) is { IsBucket: true }) line.Print($"\n{BackupTarget.KeyNotice(Machine)}");
        if (SavedSecrets.HaveConsent(Machine)) line.Print(SavedSecrets.Notice);
    }

    private string OneCopyNotice() => "There is only one copy of the data. " + (BackupTarget.FirstOf(Machine) is { IsOn: true }
        ? "If this machine's disk is lost, the backup has all but the last writes."
        : $"If this machine's disk is lost, so is the data. To keep a backup: {line.Typed("backup s3://BUCKET/PREFIX")}");

    private void ReportOptions(IReadOnlyList<PresetOption> options)
    {
        if (options.Count == 0) return;
        line.Print("\nThe cluster begins with these options, which CONFIG SET can change while it serves:");
        foreach (PresetOption option in options) line.Print($"  {option.Name} {option.Value}: {option.Effect}");
    }

    // The nodes of a member that has just restarted answer only once they reach the others, so its files supply the addresses.
    private List<Endpoint> KnownServices(SetupState state) => state.Phase != SetupPhase.Member ? Peers.Of(Machine)
        : [.. NodeSession.AllNodesOf(Machine).Select(node => Machine.Settings.ServiceAt(node.Host)).Distinct()];

    private string StepsWithSecrets(List<Endpoint> services) => $"""
        Then run this on each other machine. It is valid for a day, and '{line.Typed("token")}' prints a new token.
          hexad join {AuditLog.Issued(Machine, JoinToken.Issue(Machine, services, Ambient.UnixMs + JoinToken.DefaultLifetimeMs))}

        {ClientAccess.Report(line)}
        """;

    // The output of a service or a script is a log, which many can read.
    private string StepsWithoutSecrets() => $"""
        Then run 'hexad join TOKEN' on each other machine. '{line.Typed("token")}' prints a token.

        {ClientAccess.Report(line, hidesPassword: true)}
        """;

    private void RequireSingleShardFits(MachineSettings settings, Invitation? source)
    {
        if (line.Has(Sharded))
        {
            throw new MachineException($"The {(source is null ? "backup" : "source")} has a single shard, and the new cluster gets its "
                + $"shape. Leave {Sharded} out; 'hexad scale' can split the shard later.");
        }

        if (source is { Settings.IsUndivided: false })
            throw new MachineException("The source is no single shard, and a standby has its shape. Leave --single-shard out.");
        if (settings is { NodeCount: 1, ReplicaCount: ClusterGoal.FewestMachines - 1, HasSpares: true }) return;
        throw new MachineException("A single shard has one node on each machine and three copies, and further machines are spares. "
            + $"Leave --nodes, --replicas and --no-spares out{(source is null ? $", or add {Sharded}" : "")}.");
    }

    private string? AdviceOnShape(MachineSettings settings, long capacityBytes)
    {
        string limit = SizeText.Of(MaxAdvisedShardBytes);
        string again = $"To change now, run '{line.Typed("service stop")}', move {Machine.Root} away, and repeat this command";
        if (!settings.IsSingleShard)
            return $"For up to {limit}, a single shard is faster at transactions and scripts.\n{again} without {Sharded}.";
        return capacityBytes <= MaxAdvisedShardBytes ? null
            : $"If you expect more than {limit}, several shards restart and repair sooner.\n{again} with {Sharded}.";
    }

    // A standby is like its source, so that it can take its place.
    private MachineSettings Defaults(Invitation? source, RebuildSource? backup)
    {
        (string cluster, string address) = (Convert.ToHexStringLower(Ambient.RandomBytes(4)), line.Value("--address")
            ?? (source is null ? MachinePorts.OnlyAddress() : MachinePorts.AddressTowards(source.Services[0])));
        if (source is not null)
        {
            MachineSettings standby =
                source.Settings with { Cluster = cluster, Address = address, Zone = "", StandbyOf = source.Settings.Cluster };
            return NewMachine.HasMemoryFor(WithOptions(standby)) ? standby : standby with { NodeMemoryBytes = source.NodeMemoryBytes };
        }

        MachineSettings? former = backup?.ShapeFor(cluster, address);
        MachineSettings settings = former ?? new MachineSettings
        {
            Cluster = cluster,
            Address = address,
            IsSingleShard = !line.Has(Sharded),
            ReplicaCount = Preset.ReplicaCount,
        };
        bool isSingleShard = settings.IsUndivided || line.Has(SingleShard);
        if (isSingleShard) settings = settings with { NodeCount = 1, ReplicaCount = ClusterGoal.FewestMachines - 1, HasSpares = true };
        if (settings.NodeCount == former?.NodeCount && !line.Has("--nodes") && NewMachine.HasMemoryFor(settings)) return settings;
        int nodeCount = line.Number("--nodes", 1, MaxNodeCount) ?? settings.NodeCount;
        long nodeBytes = NewMachine.DefaultNodeBytes(MachineSystem.Current.MemoryLimitBytes, nodeCount, isSingleShard);
        return settings with { NodeMemoryBytes = nodeBytes };
    }

    private MachineSettings WithOptions(MachineSettings settings) => _new.WithOwnOptions(settings) with
    {
        Port = line.Number("--port", MinPort, MaxPort) ?? settings.Port,
        NodeCount = line.Number("--nodes", 1, MaxNodeCount) ?? settings.NodeCount,
        NodeMemoryBytes = line.Value("--node-memory") is { } size ? NodeBytesOf(size) : settings.NodeMemoryBytes,
        ReplicaCount = line.Number("--replicas", 1, ClusterGoal.FewestMachines - 1) ?? settings.ReplicaCount,
        LostAfterMs = line.DurationMs("--lost-after") ?? settings.LostAfterMs,
        HasSpares = settings.HasSpares && !line.Has("--no-spares"),
        IsSingleShard = settings.IsSingleShard || line.Has(SingleShard),
        IsCache = settings.IsCache || line.Has("--cache"),
        RequiresClientTls = settings.RequiresClientTls && !line.Has("--no-client-tls"),
    };

    internal static long NodeBytesOf(string text) => SizeOf(ScaleVerb.NodeMemory, text);

    // The units Mi and Gi of Kubernetes are mb and gb here.
    internal static long SizeOf(string flag, string text) =>
        OptionText.TryMemory(text is [.. var size, 'i'] ? $"{size}b" : text, out ulong bytes)
        && bytes is >= CurrentMemory.MinNodeBytes and <= CurrentMemory.MaxNodeBytes
            ? (long)bytes
            : throw new MachineException($"{flag} needs a size of at least 32mb, as a whole number such as 4gb or 1536Mi, not '{text}'.");

    private Dictionary<string, string> SecretsFor(Invitation? source)
    {
        if (source is not null)
        {
            return line.Has("--cacert") ? throw new MachineException("A standby has the authorities of its source. Leave --cacert out.")
                : source.Secrets;
        }

        Dictionary<string, string> secrets = Rotation.Internal.Append(MachineSecrets.Password).Append(MachineSecrets.Authority)
            .ToDictionary(static name => name, Rotation.NewValue);
        if (Password is not null) secrets[MachineSecrets.Password] = Password;
        if (line.Value("--cacert") is { } file) secrets[MachineSecrets.OwnAuthority] = CertificateSource.CertificatesIn(file) + "\n";
        return secrets;
    }
}
