using System;
using System.Collections.Concurrent;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Tls;

namespace Hexad.Machines;

/// <summary>
/// The second process of a machine's service, with all that is no node. Its garbage collections and failures do not reach the nodes. It
/// ends with its standard input, and so with the first process, however that ends.
/// </summary>
internal sealed class DutyProcess(MachineDirectory machine, ToolConsole output) : IDisposable
{
    private const int FailurePauseMs = 1000, EndMs = 5000;

    private readonly CancellationTokenSource _stopping = new();
    private readonly Membership _membership = new(machine);
    private readonly Regions _regions = new(machine);
    private readonly ConcurrentDictionary<string, string> _failures = [];
    private readonly Lock _lock = new();
    private (DateTime WriteTime, TlsContext Context)? _tls;

    public int Run()
    {
        output.OutlivesOutput = true;
        // A terminal sends these to both processes, and the duties go on while the nodes hand over.
        using IDisposable interrupt = Ambient.OnSignal(PosixSignal.SIGINT, static () => { }),
            hangUp = Ambient.OnSignal(PosixSignal.SIGHUP, static () => { });
        Thread[] threads = [.. Duties().Select(duty => new Thread(() => Repeat(duty)) { IsBackground = true })];
        foreach (Thread thread in threads) thread.Start();
        output.Input.CopyTo(Stream.Null);
        _stopping.Cancel();
        long deadline = Ambient.NowMs + EndMs;
        foreach (Thread thread in threads) thread.Join((int)Math.Max(0, deadline - Ambient.NowMs));
        return 0;
    }

    // Duties that have not ended in time still use the token.
    public void Dispose()
    {
        _stopping.Cancel();
        _membership.Dispose();
        _regions.Dispose();
    }

    private static ClusterLog LogTo(ToolConsole console) => new(console, ClusterLog.CommandsFor());

    private static TlsContext ContextOf(TlsFiles files) =>
        TlsContext.Create(new TlsContextOptions { IsServer = true, CertificateFile = files.CertificateFile, KeyFile = files.KeyFile });

    private Duty[] Duties()
    {
        var manager = new ManageLoop(machine.Nodes, () => machine.Login, LogTo(ConsoleOf("manager")));
        var node = new NodeSession(machine, machine.Nodes);
        return
        [
            new("service", FailurePauseMs, AnswerMachines),
            new("set-up", Timeout.Infinite, EnterCluster),
            new("clients", Timeout.Infinite, AnswerEarlyClients),
            new("manager", FailurePauseMs, context => manager.Run(context.Stopping)),
            new BackupDuty(machine, ConsoleOf("backup")).Duty,
            new RetirementDuty(machine).Duty,
            new("regions", 5000, context =>
            {
                if (manager.IsActive && _membership.State.Phase == MembershipPhase.Member) _regions.Maintain(node, LogTo(context.Console));
            })
            {
                Resources = node,
            },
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
        var context =
            new DutyContext(machine, ConsoleOf(duty.Name), static () => Environment.Exit(MachineService.StopCode), _stopping.Token);
        using IDisposable? resources = duty.Resources;
        for (string? failure = null; !context.Stopping.IsCancellationRequested;)
        {
            try
            {
                // A duty that runs for good has recovered once it is running.
                if (duty.Resources is null) _failures.TryRemove(duty.Name, out _);
                duty.Run(context);
                _failures.TryRemove(duty.Name, out _);
                failure = null;
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                if (e.Message != failure && !context.Stopping.IsCancellationRequested) context.Log(e.Message);
                _failures[duty.Name] = failure = e.Message;
            }

            Ambient.SleepUnlessCanceled(failure is null ? duty.PauseMs : Math.Max(duty.PauseMs, FailurePauseMs), context.Stopping);
        }
    }

    private void AnswerMachines(DutyContext context)
    {
        var requests = new ServiceRequests(machine, _membership, _failures);
        _ = CurrentTls();
        using var listener = new RequestListener(machine.Settings.ServiceAt(machine.Settings.Address), CurrentTls, requests.Answer);
        context.Stopping.WaitHandle.WaitOne();
    }

    // An earlier context is not disposed, since a connection may be about to use it.
    private TlsContext CurrentTls()
    {
        lock (_lock)
        {
            DateTime writeTime = Files.WriteTimeOf(machine.Certificates.Files.CertificateFile);
            if (_tls?.WriteTime != writeTime) _tls = (writeTime, ContextOf(machine.Certificates.Files));
            return _tls.Value.Context;
        }
    }

    private void EnterCluster(DutyContext context)
    {
        using var nodes = new LocalNodes(machine);
        while (_membership.State is { Phase: not MembershipPhase.Member } before && !context.Stopping.IsCancellationRequested)
        {
            if (before.Phase != MembershipPhase.Starting || machine.Nodes.All(nodes.Answers)) _membership.Advance(LogTo(context.Console));
            if (_membership.State != before) context.Log(_membership.State.Text);
            Ambient.SleepUnlessCanceled(_membership.State.Phase == MembershipPhase.Starting ? 50 : 300, context.Stopping);
        }
    }

    // The nodes listen on the port for clients only in a cluster.
    private void AnswerEarlyClients(DutyContext context)
    {
        bool Lasts(Func<MembershipPhase, bool> holds) => holds(_membership.State.Phase) && !context.Stopping.WaitHandle.WaitOne(50);
        while (Lasts(static phase => phase != MembershipPhase.Member))
        {
            if (_membership.State.Phase != MembershipPhase.Waiting) continue;
            TlsContext? tls = machine.Settings.RequiresClientTls ? ContextOf(machine.Certificates.NodeFiles) : null;
            using var listener = new RequestListener(new Endpoint(machine.Settings.Address, machine.Settings.Port), () => tls,
                _ => Reply.Scalar(ReplyKind.Error, $"CLUSTERDOWN {_membership.State.Text}"));
            while (Lasts(static phase => phase == MembershipPhase.Waiting)) continue;
        }
    }
}
