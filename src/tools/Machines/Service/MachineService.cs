using System;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>
/// The first process of a machine's service. It has the nodes under a <see cref="NodeSupervisor"/>, the signals and the
/// notifications of systemd, and it keeps a <see cref="DutyProcess"/> running.
/// </summary>
/// <param name="machine">The machine.</param>
/// <param name="openLauncher">Prepares this process for a number of nodes.</param>
internal sealed class MachineService(MachineDirectory machine, Func<int, INodeLauncher> openLauncher)
{
    /// <summary>The exit code with which the duties stop the whole service.</summary>
    public const int StopCode = 3;

    /// <summary>The one with which they have all nodes restarted, for secrets that these cannot take while they run.</summary>
    public const int RestartNodesCode = 4;

    /// <summary>The one with which they make way for a <see cref="DutyPause"/>.</summary>
    public const int PauseCode = 5;

    /// <summary>The one with which they have the node restarted in another shape.</summary>
    public const int ReshapeCode = 6;

    private const int RestartPauseMs = 1000;

    // One for the whole run: a console on a pipe that is left to the garbage collector keeps the process from ending.
    private readonly ToolConsole _output = MachineSystem.Current.OpenConsole();

    /// <summary>The service stops at the end of this stream, which <c>hexad run</c> holds open.</summary>
    public Stream? Lifeline { get; init; }

    /// <summary>The arguments of <c>hexad</c> for a verb of the service.</summary>
    public static string[] ArgumentsFor(MachineDirectory machine, string verb) => ["service", verb, "--dir", machine.Root];

    /// <summary>Runs until a signal; returns the exit code. <paramref name="whenStarted"/> runs on another thread.</summary>
    public int Run(Action? whenStarted = null)
    {
        using Stream held = ServiceLock.Acquire(machine);
        Retirement.RequireNotRetired(machine);
        // Meanwhile a stop must not find the id that a crash has left.
        Files.Delete(machine.PidFile);
        DutyProcessCrash.Clear(machine);
        MakeRoom();
        Files.WriteAllText(machine.PidFile, $"{MachineSystem.Current.ProcessId}\n");
        new SetAside(machine).Finish();
        new MachineIdentity(machine).Keep();
        StopIntent.Prepare(machine);
        using INodeLauncher launcher = openLauncher(machine.Settings.NodeCount);
        if (Lifeline is not null) Ambient.Spawn(() => StopAtEndOf(Lifeline, launcher));
        if (!OwnAddress.Await(machine, launcher, Log))
        {
            Files.Delete(machine.PidFile);
            return 0;
        }

        PrepareFiles();
        launcher.Notify("STATUS=Loading the data");
        using var stopping = new CancellationTokenSource();
        var nodes = new NodeSupervisor(machine, launcher, Log);
        Task duties = Ambient.Spawn(() => KeepDuties(nodes, stopping.Token));
        if (whenStarted is not null) Ambient.Spawn(whenStarted);
        int code = nodes.Run();
        stopping.Cancel();
        Ambient.Wait(duties);
        Files.Delete(machine.PidFile);
        return code;
    }

    private static void StopAtEndOf(Stream lifeline, INodeLauncher launcher)
    {
        lifeline.CopyTo(Stream.Null);
        launcher.StopAll();
    }

    private void Log(string line)
    {
        lock (_output)
        {
            _output.OutlivesOutput = true;
            _output.WriteLine(line);
            _output.Flush();
        }
    }

    // The duties free a full disk too, but only once the service and its nodes have started.
    private void MakeRoom()
    {
        try
        {
            // The newest first, since the nodes' logs are most likely to have its changes still.
            foreach (SpoolFolder spool in SpoolFolder.AllOf(machine).Where(static it => it is { HasRest: true, Destination: not null })
                .OrderByDescending(static it => it.ReadLastStamp()))
                spool.MakeRoom(NodeReserve.SpoolBeforeStart(machine, spool.Root), Log);
        }
        catch (Exception e) when (MachineException.IsExpected(e) || e is InvalidDataException)
        {
            Log($"Cannot make room in {SpoolFolder.ParentOf(machine)}: {e.Message}");
        }
    }

    private void PrepareFiles()
    {
        CheckSecrets();
        CatchUp();
        RenewCertificate();
        ConfigStart.Prepare(machine, Log);
    }

    // The nodes start regardless: many can serve with a damaged secret, or with a full disk.
    private void CheckSecrets()
    {
        try
        {
            DamagedSecrets.AddChecksums(machine);
            DamagedSecrets.RequireNone(machine);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Log(e.Message);
        }
    }

    // After a boot, the clock may not have been set yet. The duties try again.
    private void RenewCertificate()
    {
        try
        {
            machine.Certificates.Renew(Ambient.Time.GetUtcNow());
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Log($"Cannot renew the machine's certificate: {e.Message}");
        }
    }

    // The nodes start regardless. They admit no client before they have the present users, and the duties ask again.
    private void CatchUp()
    {
        try
        {
            using var duty = new SecretsDuty(machine, new SecretStore(machine));
            duty.CatchUpAtStart();
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Log($"Cannot bring the secrets up to date: {e.Message}");
        }
    }

    // No duties run meanwhile, so this is the only process that changes the store.
    private void RestartWithNewSecrets(NodeSupervisor nodes)
    {
        Log("This machine has missed a change of secrets, and restarts its nodes with the new ones.");
        var store = new SecretStore(machine);
        store.Refresh();
        nodes.RestartAll();
        store.NoteStartOfNodes();
    }

    private void RestartAsRequested(NodeSupervisor nodes)
    {
        Log("The nodes restart, as a command has asked.");
        machine.Settings = machine.Reread().Settings;
        PrepareFiles();
        nodes.RestartAll();
    }

    private void KeepDuties(NodeSupervisor nodes, CancellationToken stopping)
    {
        IMachineSystem system = MachineSystem.Current;
        var pause = new DutyPause(machine);
        for (; !stopping.IsCancellationRequested; Ambient.SleepUnlessCanceled(RestartPauseMs, stopping))
        {
            string failure;
            try
            {
                int exitCode = system.RunChild(ArgumentsFor(machine, "duties"), stopping);
                if (stopping.IsCancellationRequested || (exitCode == StopCode && system.Terminate(system.ProcessId))) return;
                if (exitCode == ReshapeCode)
                {
                    nodes.RestartAll();
                    continue;
                }

                if (pause.IsRequested)
                {
                    pause.Grant(() => RestartAsRequested(nodes), stopping);
                    continue;
                }

                if (exitCode == RestartNodesCode)
                {
                    RestartWithNewSecrets(nodes);
                    continue;
                }

                failure = $"exit code {exitCode}";
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                failure = e.Message;
            }

            ReportCrash(failure);
        }
    }

    private void ReportCrash(string cause)
    {
        Log($"The duties of the service have failed ({cause}), and are started again.");
        try
        {
            DutyProcessCrash.Store(machine, cause);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Log($"Cannot store that for 'hexad status': {e.Message}");
        }
    }
}
