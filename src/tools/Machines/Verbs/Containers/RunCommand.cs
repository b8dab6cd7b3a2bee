// The first process of a container. It outlives the machine on its volume:
//
//   ClusterSearch ─ it has formed or joined a cluster ─▶ the service, as a child ─ the machine was taken out ─▶ ClusterSearch
//
// Any other end of the service ends it too, so that the platform sees that.
using System;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Machines;

internal sealed class RunCommand(CommandLine line)
{
    private const int AddressMs = 120_000, PollEveryMs = 500, ApplyAgainMs = 5000, ExitMs = 5000;

    public static readonly MachineCommand Command = new("run", "", $"""
        Runs a machine in a container, with the defaults of 'hexad create'. Use the same command at every start.
        With an empty volume, it joins its peers, or forms the cluster if it is the first and all are empty.
        {OptionVariables.Help}
        """, ContainerOptions.Flags, static line => new RunCommand(line).Run())
    { Example = "--name hexad-0 --peers hexad-0,hexad-1,hexad-2 --secrets /run/secrets", IsForContainers = true };

    private readonly ContainerOptions _options = new(line);
    private readonly ContainerFolder _folder = new(line.Directory);

    /// <summary>Stands for another verb whose work this one does, with these options.</summary>
    public static MachineCommand VerbWith(Flag[] flags) => Command with { Flags = flags, IsForContainers = false };

    private int Run()
    {
        using var stopping = new CancellationTokenSource();
        var stop = new TaskCompletionSource();
        using IDisposable terminate = Ambient.OnSignal(PosixSignal.SIGTERM, Stop), interrupt = Ambient.OnSignal(PosixSignal.SIGINT, Stop);
        line.Console.OutlivesOutput = true;
        line.Console.Progress?.Dispose();
        // A machine with data must start, so for that these are findings.
        if (!line.Directory.Exists)
        {
            _options.ReadCertificate();
            _options.Settings.RequireNoMistake();
        }

        if (AwaitAddress(stopping.Token) is not { } address) return 0;
        using Stream held = Acquire();
        _options.Settings.Save(line.Directory);
        while (true)
        {
            if (line.Directory.Exists && Retirement.HasRetired(line.Directory)) Retirement.DeleteSecrets(line.Directory.Reread());
            if (!line.Directory.Exists && !Search(address, stopping.Token)) return 0;
            int exitCode = RunService(Adopt(address), stop.Task);
            if (stop.Task.IsCompleted || !Retirement.HasRetired(line.Directory)) return exitCode;
        }

        void Stop()
        {
            stop.TrySetResult();
            stopping.Cancel();
        }
    }

    private void Log(string text)
    {
        lock (line.Console) line.Print($"{TimeText.Of(Ambient.UnixMs)} run: {text}");
    }

    private string? AwaitAddress(CancellationToken stopping)
    {
        string? logged = null;
        for (long endMs = Ambient.NowMs + AddressMs; !stopping.IsCancellationRequested; Ambient.SleepUnlessCanceled(PollEveryMs, stopping))
        {
            if (_options.FindAddress() is { } address) return address;
            string fault = $"This container has the addresses {string.Join(", ", MachinePorts.Preferred().AsEnumerable())}, "
                + $"and {_options.Settings.Name} leads to none of them.";
            if (Ambient.NowMs >= endMs) throw new MachineException($"{fault} Add --address.");
            if (fault != logged) Log($"{logged = fault} It waits for the DNS. With the host's network, add --address.");
        }

        return null;
    }

    private Stream Acquire()
    {
        MachineDirectory machine = line.Directory;
        if (!machine.Exists && ((string[])["dump.rdb", "appendonlydir", "appendonly.aof"]).Select(machine.PathOf).Any(Files.PathExists))
        {
            throw new MachineException($"{machine.Root} has the files of a single server. Keep that server running on them, give this "
                + "container an empty volume, and move the keys with 'hexad import redis://HOST:6379'.");
        }

        try
        {
            if (!machine.Exists) new NewMachine(line).RequireUnusedDirectory();
            // A service that was killed together with the last container has its lock until its memory is freed.
            if (machine.Exists && !Polling.Until(() => !ServiceLock.IsRunning(machine) || _folder.IsRunning, ExitMs))
                throw new MachineException($"The service of {machine.Root} is running already.");
            return _folder.Acquire();
        }
        catch (UnauthorizedAccessException e)
        {
            throw new MachineException($"{e.Message} The user {MachineSystem.Current.UserName} must be allowed to write to the volume. "
                + "In the image, its id is 999.", ErrorCode.PermissionDenied);
        }
    }

    private bool Search(string address, CancellationToken stopping)
    {
        try
        {
            return new ClusterSearch(line, _options, address, Log).Run(stopping);
        }
        catch (Exception e) when (MachineException.IsExpected(e) && !line.Directory.Exists && !Retirement.HasRetired(line.Directory))
        {
            Files.DeleteFolder(_folder.Root, recursive: true);
            throw;
        }
    }

    // The volume has the identity. All that the platform decides is taken anew at each start.
    private MachineDirectory Adopt(string address)
    {
        MachineDirectory machine = line.Directory.Reread();
        MachineSettings own = _options.MachineAt(address), stored = machine.Settings;
        SettingsEdit.Write(machine, ("address", address), ("host-names", string.Join(' ', own.HostNames)),
            ("zone", own.Zone.Length > 0 ? own.Zone : stored.Zone));
        machine = machine.Reread();
        if (own.Port != stored.Port && line.Has(ContainerOptions.Port.Name))
            Log($"Warning: The cluster was formed with the port {stored.Port}, and keeps it.");
        if (line.Has("--no-client-tls") == stored.RequiresClientTls || line.Has("--cache") != stored.IsCache)
            Log("Warning: --no-client-tls and --cache count only when a cluster is formed, and this one was formed otherwise.");
        FollowCertificate(machine);
        if (_options.Settings.Secrets.Password is null)
            Log($"The password of the user default is in {machine.SecretFile(MachineSecrets.Password)}.");
        Log($"Clients connect to port {stored.Port}{(stored.RequiresClientTls ? $", with TLS and a copy of {machine.TrustFile}" : "")}.");
        return machine;
    }

    // A machine with data must start, so a certificate that is refused is only reported.
    private void FollowCertificate(MachineDirectory machine)
    {
        try
        {
            _options.ReadCertificate()?.InstallOn(machine);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Log($"Warning: The certificate is not used. {e.Message}");
        }
    }

    private int RunService(MachineDirectory machine, Task stop)
    {
        using var ending = new CancellationTokenSource();
        CancellationToken token = ending.Token;
        Task<int> service = Ambient.Start(() => MachineSystem.Current.RunChild(MachineService.ArgumentsFor(machine, "run"), token));
        if (Files.Exists(_folder.UnappliedMark)) Ambient.Spawn(() => ApplyFirstSettings(machine, token));
        Ambient.Wait(Task.WhenAny(service, stop));
        if (!service.IsCompleted) PrepareStop(machine, service);
        ending.Cancel();
        return Ambient.ResultOf(service);
    }

    private void ApplyFirstSettings(MachineDirectory machine, CancellationToken ending)
    {
        for (string? printed = null; !ending.IsCancellationRequested; Ambient.SleepUnlessCanceled(PollEveryMs, ending))
        {
            if (SetupMarks.IsPending(machine)) continue;
            (int exitCode, string output) = ApplyCommand.Capture(line, _options.Settings.ClusterArguments);
            if (output != printed) Array.ForEach((printed = output).Split('\n', StringSplitOptions.RemoveEmptyEntries), Log);
            if (exitCode == 0) break;
            Ambient.SleepUnlessCanceled(ApplyAgainMs, ending);
        }

        if (!ending.IsCancellationRequested) ContainerFolder.SetMark(_folder.UnappliedMark, exists: false);
    }

    // Load balancers learn of a stop some seconds late, and send new clients until then.
    private void PrepareStop(MachineDirectory machine, Task service)
    {
        if (StopCheck.IsOnlyMachine(machine)) Log("Warning: This machine has the only copy. Nobody is served until it is back.");
        if (_options.StopDelayMs == 0) return;
        Log($"Stopping in {_options.StopDelayMs / 1000} s.");
        Ambient.Spawn(() =>
        {
            QuickCalls.Ask(machine, machine.Nodes, _options.StopDelayMs, ["CONFIG", "SET", "machine-stopping", "yes"]);
            if (StopCheck.Of(machine, line.Commands).WhyNeeded is { } reason) Log($"Warning: {reason}");
        });
        Ambient.Wait(service, _options.StopDelayMs);
    }
}
