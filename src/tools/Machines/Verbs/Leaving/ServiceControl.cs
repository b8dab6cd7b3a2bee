using System;
using System.IO;
using System.Linq;
using Hexad.Client;


namespace Hexad.Machines;

/// <summary>Starts and stops a machine's service: with the package's unit of systemd, or else as a process in the background.</summary>
internal sealed class ServiceControl(MachineDirectory machine)
{
    public const string Starting = "Starting the service";

    private const string Unit = SystemdUnit.Name;
    private const int PollEveryMs = 100, ReadyMs = 30_000, NodesMs = 10_000, JoinMs = 60_000, StopMs = 600_000;

    public bool UsesSystemd => SystemdUnit.Manages(machine);

    private string Log => UsesSystemd ? "'journalctl -u hexad'"
        : new ContainerFolder(machine).IsRunning ? "the log of the container" : machine.LogFile;

    /// <summary>The port of the single server that the unit runs until now, or 0. It fails if that server may be in use.</summary>
    public int PortOfUnusedServer()
    {
        if (!UsesSystemd || Execute("systemctl", "is-active", Unit) != 0) return 0;
        string why;
        try
        {
            using var server = Connection.Open(
                new Endpoint("127.0.0.1", MachineSettings.DefaultPort), new ConnectOptions { ReplyTimeoutMs = 5000 });
            string info = server.Call("INFO").Text;
            if (InfoText.Field(info, "cluster_enabled") == "0" && InfoText.Databases(info).Count == 0) return MachineSettings.DefaultPort;
            why = "it has keys, a password or a cluster";
        }
        catch (ConnectionException e)
        {
            why = $"port {MachineSettings.DefaultPort}: {e.Message}";
        }

        throw new MachineException($"{Unit} runs a server that may be in use ({why}). To go on, run 'systemctl stop hexad'. "
            + "Its files stay, but the cluster does not get its keys.");
    }

    /// <summary>Starts the service, or else its nodes that are down.</summary>
    public void Start()
    {
        NodeTrouble.RequestStarts(machine);
        var container = new ContainerFolder(machine);
        while (container.IsRunning && machine.Exists && !ServiceLock.IsRunning(machine)) Ambient.Sleep(PollEveryMs);
        if (ServiceLock.IsRunning(machine)) return;
        if (UsesSystemd)
        {
            // Root has written a new directory. Once the service has run, it could lead root to other files.
            if (!ServiceLock.HasRun(machine))
                Require("chown", "-RhP", $"--reference={Path.GetDirectoryName(machine.Root)}", machine.Root);
            Require("systemctl", "enable", "--quiet", Unit);
            Require("systemctl", "restart", Unit);
            return;
        }

        if (Files.Exists(machine.LogFile)) Files.Move(machine.LogFile, machine.LogFile + ".1", overwrite: true);
        int pid = MachineSystem.Current.StartDetached(MachineService.ArgumentsFor(machine, "run"), machine.LogFile);
        while (MachineSystem.Current.IsAlive(pid) && !ServiceLock.IsRunning(machine)) Ambient.Sleep(PollEveryMs / 5);
    }

    /// <summary>Stops the service, whose primaries hand over first.</summary>
    public void Stop()
    {
        if (UsesSystemd) Require("systemctl", "stop", Unit);
        if (!ServiceLock.IsRunning(machine)) return;
        if (!int.TryParse(Files.ReadAllText(machine.PidFile), out int pid) || pid <= 0 || !MachineSystem.Current.Terminate(pid))
            throw new MachineException($"Cannot stop the process of {machine.PidFile}.");
        for (long start = Ambient.NowMs; ServiceLock.IsRunning(machine); Ambient.Sleep(PollEveryMs))
            if (Ambient.NowMs - start > StopMs) throw new MachineException($"The service has not stopped. See {machine.NodeFolder(0)}.");
    }

    /// <summary>Waits until the nodes have caught up with their shards, so that the next machine can stop; false if they do not.</summary>
    public bool AwaitNodes()
    {
        using var nodes = new LocalNodes(machine);
        for (long since = Ambient.NowMs; !Enumerable.Range(0, machine.Nodes.Count).All(nodes.IsReady); Pause())
        {
            if (Ambient.NowMs - since < ReadyMs) continue;
            if (!machine.Nodes.Any(nodes.IsLoading)) return false;
            since = Ambient.NowMs;
        }

        return true;
    }

    /// <summary>Waits until the machine is a member of its cluster, or only other machines are missing.</summary>
    public SetupState AwaitMembership(Action<string> print, ProgressLine? progress = null)
    {
        using var nodes = new LocalNodes(machine);
        (SetupState? before, long waitedMs) = (null, 0);
        while (true)
        {
            long start = Ambient.NowMs;
            SetupState state = State();
            // The cluster may have closed its port without TLS.
            int port = state.Phase == SetupPhase.Member ? machine.Settings.TlsPort : machine.Settings.Port;
            if (state.Phase is SetupPhase.Waiting or SetupPhase.Member
                && MachinePorts.IsOpen(new Endpoint(machine.Settings.Address, port))
                && (waitedMs > NodesMs || nodes.HaveAllStarted))
                return state;
            if (state.Phase == SetupPhase.Member && nodes.AreIsolated && !machine.Nodes.Any(nodes.IsLoading))
            {
                print("The port for clients stays closed until this machine reaches a shard that serves.");
                return state;
            }

            if (waitedMs > NodesMs) DamagedSecrets.RequireNone(machine);
            if (state.Phase == SetupPhase.Forming && state.Text != before?.Text) print((before = state).Text);
            progress?.Show(state.Phase is SetupPhase.Starting or SetupPhase.Member ? Starting : state.Text.TrimEnd('.'));
            progress?.ShowFigures(state.Figures);
            if (waitedMs > JoinMs && !machine.Nodes.Any(nodes.IsLoading))
                throw new MachineException($"This machine does not serve yet. {state.Text}\nIts service keeps trying: see {Log}.");
            Pause();
            // The first copy of a standby can take hours.
            if (state.Phase != SetupPhase.Forming) waitedMs += Ambient.NowMs - start;
        }
    }

    private static int Execute(string program, params string[] arguments) => MachineSystem.Current.Execute(program, arguments);

    private static void Require(string program, params string[] arguments)
    {
        if (Execute(program, arguments) != 0) throw new MachineException($"'{program} {string.Join(' ', arguments)}' has failed.");
    }

    private SetupState State()
    {
        try
        {
            return SetupState.Of(machine);
        }
        catch (MachineException e)
        {
            return new SetupState(SetupPhase.Starting, e.Message);
        }
    }

    private void Pause()
    {
        Ambient.Sleep(PollEveryMs);
        RequireRunning();
        for (int index = 0; index < machine.Nodes.Count; index++)
        {
            if (NodeTrouble.Of(machine, index) is not { Kind: TroubleKind.Failed, KeepsFailing: true } trouble) continue;
            throw new MachineException($"The node {machine.Nodes[index]} fails: {trouble.Error}\nThe service runs, and keeps trying.");
        }
    }

    public void RequireRunning()
    {
        if (ServiceLock.IsRunning(machine)) return;
        if (Retirement.HasRetired(machine)) throw new MachineException(Retirement.Explanation(machine));
        throw new MachineException($"The service has ended. See {Log}."
            + (Files.Exists(machine.LogFile) ? "\n" + string.Join('\n', Files.ReadLines(machine.LogFile).TakeLast(5)) : ""));
    }
}
