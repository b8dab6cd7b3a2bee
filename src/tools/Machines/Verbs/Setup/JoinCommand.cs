using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad join</c> sets a further machine up. Its service then enters the cluster (<see cref="MachineSetup"/>).</summary>
internal sealed class JoinCommand(CommandLine line)
{
    private const int RetirementMs = 30_000;

    public static readonly Flag[] Flags =
    [
        new("--token-file", "FILE", "Reads the token from a file, which hides it from the list of processes"),
        SuccessorOption.Flag, Consent.Yes, .. NewMachine.Flags,
    ];

    private readonly NewMachine _new = new(line);
    private readonly bool _wasSetUp = line.Directory.Exists && !Retirement.HasRetired(line.Directory);
    private string[] _silentMachines = [];

    /// <summary>False for a container, since another one may have the address at which a lost machine is still listed.</summary>
    public bool ChecksPortsOfOthers { get; init; } = true;

    private MachineDirectory Machine => line.Directory;

    /// <summary>Writes the directory, or checks the one of an earlier run, for which the token may have expired.</summary>
    public void SetUp()
    {
        JoinToken token = JoinToken.Parse((line.Argument, line.Value("--token-file")) switch
        {
            ({ } text, null) => text,
            (null, { } file) => Files.ReadAllText(file),
            _ => throw new MachineException($"Give either a token or --token-file. {JoinToken.Advice}"),
        });
        string? predecessor = SuccessorOption.NamedIn(line);
        // The service of a machine that has just been taken out still deletes its settings and secrets.
        if (Retirement.HasRetired(Machine)) Polling.Until(() => !ServiceLock.IsRunning(Machine), RetirementMs);
        if (Machine.Exists)
        {
            if (Machine.Settings.Cluster != token.Cluster)
            {
                throw new MachineException($"{Machine.Root} belongs to another cluster. If that can do without this machine, run "
                    + $"'{line.Typed("service stop")}' and move the directory away.");
            }

            _new.RequireSame(_new.WithOwnOptions(Machine.Settings));
            if (predecessor is not null && predecessor != Succession.Of(Machine))
                throw new MachineException($"This machine is set up already. Use: {line.Typed($"drain {predecessor}")}");
            return;
        }

        _new.RequireUnusedDirectory();
        Invitation invitation = Invitation.Fetch(token);
        MachineSettings settings =
            _new.WithOwnOptions(invitation.Settings with { Address = MachinePorts.AddressTowards(invitation.Services[0]), Zone = "" });
        if (invitation.Settings.Zone.Length > 0 && settings.Zone.Length == 0)
            throw new MachineException($"The machines of this cluster have zones, such as {invitation.Settings.Zone}. Add --zone.");
        settings = WithBorneMemory(settings, invitation.NodeMemoryBytes);
        using (MachinePorts ports = _new.Reserve(settings))
        {
            _silentMachines = ChecksPortsOfOthers ? [.. ports.CheckWith(invitation)] : [];
            foreach (string silent in _silentMachines)
                line.Print($"Warning: The machine {silent} does not answer. If it runs, open {MachinePorts.Ranges(settings)} there.");
            if (_silentMachines.Length > 1)
                line.Print("If they are lost, this join may have to wait until you have run 'hexad recover' on a member.");
        }

        if (predecessor is not null) SuccessorOption.Check(invitation, predecessor);
        _new.Write(settings, invitation.Secrets, () =>
        {
            SetupMarks.MarkJoining(Machine, invitation.Services);
            if (predecessor is not null) Succession.Mark(Machine, predecessor);
            StartupOptions.Adopt(Machine);
            StartupOptions.Forget(Machine);
        });
    }

    public void Report(SetupState state)
    {
        bool isMember = state.Phase == SetupPhase.Member;
        if (isMember && _wasSetUp) Readmission.AwaitAdmission(Machine, line.Commands);
        int machineCount = isMember && Machine.IsSingleShard ? Peers.Of(Machine).Count : 0;
        line.Print($"{Machine.Settings.Address} has joined. {state.Text}"
            + (isMember ? $" '{line.Typed("status")}' shows its machines and shards." : ""));
        if (isMember && SuccessorOption.NamedIn(line) is { } predecessor)
        {
            line.Print($"It takes the copies of {predecessor}, which then deletes its secrets and stops.\n"
                + $"{ConnectCommand.StaleListNotice(line, predecessor)}\n"
                + $"Before the next machine, wait for that: {line.Typed("status --wait")}");
            return;
        }

        foreach (string silent in isMember ? _silentMachines : [])
            line.Print($"If {silent} is gone for good, take it out next: {line.Typed($"drain {silent} --lost")}");
        // The last join ends a rebuild from a backup, whose options may refuse writes.
        if (isMember && !_wasSetUp && _silentMachines is [] && !Machine.Settings.StartsAlone && Origin.Of(Machine) is not null)
            RecoveryCheck.Run(line);
        if (Machine.Settings.StartsAlone && machineCount is > 0 and <= ClusterGoal.FewestMachines)
        {
            line.Print(machineCount < ClusterGoal.FewestMachines
                ? "It gets the second copy of the data. Join one more machine, so that the cluster survives the loss of any one."
                : $"It gets the third copy of the data. Any one machine may fail once this says OK: {line.Typed("status --wait")}\n"
                    + $"Clients must know all three machines. To print their settings again: {line.Typed("connect")}");
        }

        if (_silentMachines.Length > 0 || machineCount <= ClusterGoal.FewestMachines) return;
        line.Print("The cluster stays a single shard, and holds as much as before. A machine without a copy is a spare: it serves\n"
            + $"clients, and takes the copy of one that is lost or drained. To take a machine out: {line.Typed("drain ADDRESS")}");
        if (machineCount == ClusterGoal.FewestMachines + 1)
            line.Print($"For a copy on each machine: {line.Typed($"scale --replicas {machineCount - 1}")}");
        line.Print($"For more room, see whether your machines and calls allow two shards: {line.Typed("scale --shards 2 --dry-run")}");
    }

    /// <summary>Checks both sizes of <see cref="CurrentMemory"/>.</summary>
    private MachineSettings WithBorneMemory(MachineSettings inherited, long currentBytes)
    {
        MachineSettings current = inherited with { NodeMemoryBytes = currentBytes };
        string? lack = NewMachine.LackOfMemory(current, "Take a larger one, or run this in the cluster: hexad scale");
        if (!NewMachine.HasMemoryFor(inherited)) return lack is null ? current : throw new MachineException(lack);
        if (lack is null) return inherited;
        Consent.Require(line,
            line.Outage(LossCode.MachineTooSmall, $"The cluster's maxmemory was raised, so memory can run out here. {lack}"));
        return inherited;
    }
}
