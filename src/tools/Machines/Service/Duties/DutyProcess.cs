using System;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Manager;


namespace Hexad.Machines;

/// <summary>
/// The second process of a machine's service, with all that is no node. Its garbage collections and failures do not reach the nodes. It
/// ends with its standard input, and so with the first process, however that ends.
/// </summary>
internal sealed class DutyProcess(MachineDirectory machine, ToolConsole output) : IDisposable
{
    /// <summary>Begins the line of the log about a bug that has ended a connection.</summary>
    public const string BugNotice = "Internal error in a request";

    private const int FailurePauseMs = DutySupervisor.FailurePauseMs, EndMs = 5000, PollEveryMs = 50;

    private readonly CancellationTokenSource _stopping = new();
    private readonly MachineSetup _setup = new(machine);
    private readonly DutySupervisor _supervisor = new();
    private readonly SecretStore _secrets = new(machine);

    // The exit code with which a duty asks the first process for something.
    private readonly TaskCompletionSource<int> _exit = new();

    /// <inheritdoc cref="ServiceRequests.Apply"/>
    public Func<string[], (int ExitCode, string Output)>? Apply { get; init; }

    public int Run()
    {
        output.OutlivesOutput = true;
        // A terminal sends these to both processes, and the duties go on while the nodes hand over.
        using IDisposable interrupt = Ambient.OnSignal(PosixSignal.SIGINT, static () => { }),
            hangUp = Ambient.OnSignal(PosixSignal.SIGHUP, static () => { });
        Task[] duties = [.. Duties().Select(duty => Ambient.Spawn(() => Repeat(duty)))];
        Task inputEnd = Ambient.Spawn(() => output.Input.CopyTo(Stream.Null));
        Ambient.Wait(Task.WhenAny(inputEnd, _exit.Task));
        if (_exit.Task.IsCompleted) return Ambient.ResultOf(_exit.Task);

        _stopping.Cancel();
        Ambient.Wait(Task.WhenAll(duties), EndMs);
        return 0;
    }

    // Duties that have not ended in time still use the token.
    public void Dispose()
    {
        _stopping.Cancel();
        _setup.Dispose();
    }

    private static ClusterLog LogTo(ToolConsole console) => new(console, ClusterLog.CommandsFor(CommandLineForm.Verbs));

    private Duty[] DutiesOf(ContainerSettings container) =>
    [
        new ContainerDuty(machine, container).Duty,
        .. UsedChoice.Of(container) is { } choice ? [new UsedChoiceDuty(machine, choice).Duty] : (Duty[])[],
    ];

    private Duty[] Duties()
    {
        var manager = new ManageLoop(machine.Nodes, () => machine.Login, LogTo(ConsoleOf("manager")));
        var regions = new Regions(machine);
        var runner = new OperationRunner(machine);
        var former = new FormerSpools(machine);
        var backup = new BackupDuty(machine, ConsoleOf("backup"), former);
        var ofBackup = new BackupRequests(machine, () => backup.Running) { FollowedNumber = () => backup.FollowedNumber };
        return
        [
            new("service", FailurePauseMs, context => AnswerMachines(context, ofBackup, runner)),
            new("set-up", Timeout.Infinite, EnterCluster),
            new("clients", Timeout.Infinite, AnswerEarlyClients),
            new("manager", FailurePauseMs, context => manager.Run(context.Stopping)),
            backup.Duty,
            new RecheckDuty(machine, backup, ofBackup).Duty,
            former.Duty,
            new TakeoverDuty(machine).Duty,
            runner.Duty,
            new SourceSecrets(machine, _secrets).Duty,
            new SourceWatchDuty(machine).Duty,
            new RegionNoteDuty(machine).Duty,
            new BlueprintDuty(machine, _secrets).Duty,
            new RetirementDuty(machine).Duty,
            RetirementDuty.Ending,
            new SecretsDuty(machine, _secrets).DutyWith(restartNodes: () => _exit.TrySetResult(MachineService.RestartNodesCode)),
            RevocationDuty.DutyOf(machine, _secrets),
            new DutyPause(machine).DutyWith(endDuties: () => _exit.TrySetResult(MachineService.PauseCode)),
            Registration.DutyOf(machine),
            new PeerSearch(machine).Duty,
            .. ContainerSettings.Of(machine) is { } container ? DutiesOf(container) : [],
            new NoticeDuty(machine).Duty,
            new ClientPortsDuty(machine).Duty,
            new DefaultsDuty(machine, () => manager.IsActive && _setup.State.Phase == SetupPhase.Member).Duty,
            new ShapeDuty(machine, _setup, restartNodes: () => _exit.TrySetResult(MachineService.ReshapeCode)).Duty,
            new("regions", 5000, context =>
            {
                if (manager.IsActive && _setup.State.Phase == SetupPhase.Member) regions.Maintain(LogTo(context.Console));
            })
            {
                Resources = regions,
            },
            new CertificateDuty(machine).Duty,
            new("certificate", 60_000, static context =>
            {
                if (context.Machine.Certificates.Renew(Ambient.Time.GetUtcNow())) context.Log("Renewed the machine's certificate.");
            }),
        ];
    }

    private ToolConsole ConsoleOf(string name)
    {
        var log = new DutyLog(name, output);
        return new ToolConsole(Stream.Null, log, log);
    }

    private void Repeat(Duty duty)
    {
        var context = new DutyContext(machine, ConsoleOf(duty.Name), () => _exit.TrySetResult(MachineService.StopCode), _stopping.Token);
        _supervisor.Repeat(duty, context);
    }

    private void AnswerMachines(DutyContext context, BackupRequests ofBackup, OperationRunner runner)
    {
        var requests = new ServiceRequests(machine, _setup, _supervisor)
        {
            Secrets = _secrets,
            Backup = ofBackup,
            Runner = runner,
            Apply = Apply,
        };
        Endpoint place = machine.Settings.ServiceAt(machine.Settings.Address);
        using var listener = new RequestListener(place, machine.Certificates.Files, requests.Answer) { ReportBug = LogBug };
        Ambient.SleepUnlessCanceled(Timeout.Infinite, context.Stopping);
    }

    private void LogBug(Exception bug) => ConsoleOf("service").WriteError($"{BugNotice}: {bug}\n");

    private void EnterCluster(DutyContext context)
    {
        using var nodes = new LocalNodes(machine);
        while (_setup.State is { Phase: not SetupPhase.Member } before && !context.Stopping.IsCancellationRequested)
        {
            if (before.Phase != SetupPhase.Starting || machine.Nodes.All(nodes.Answers)) _setup.Advance(LogTo(context.Console));
            if (_setup.State.Text != before.Text) context.Log(_setup.State.Text);
            Ambient.SleepUnlessCanceled(_setup.State.Phase == SetupPhase.Starting ? 50 : 300, context.Stopping);
        }
    }

    // The nodes listen on the port for clients only in a cluster.
    private void AnswerEarlyClients(DutyContext context)
    {
        bool Lasts(Func<SetupPhase, bool> holds)
        {
            if (!holds(_setup.State.Phase)) return false;
            Ambient.SleepUnlessCanceled(PollEveryMs, context.Stopping);
            return !context.Stopping.IsCancellationRequested;
        }

        Reply Refuse(string[] request) => Reply.Scalar(ReplyKind.Error, $"CLUSTERDOWN {_setup.State.Text}");

        while (Lasts(static phase => phase != SetupPhase.Member))
        {
            if (_setup.State.Phase != SetupPhase.Waiting) continue;
            TlsFiles? tls = machine.Settings.RequiresClientTls ? machine.Certificates.NodeFiles : null;
            var place = new Endpoint(machine.Settings.Address, machine.Settings.Port);
            using var listener = new RequestListener(place, tls, Refuse) { ReportBug = LogBug };
            while (Lasts(static phase => phase == SetupPhase.Waiting)) continue;
        }
    }
}
