// Repeats each duty of a service, and knows how its last run has ended:
//
//   it has returned                   the duty is healthy
//   with an expected exception        the duty is failing; the message is logged once
//   with any other exception          the same with the stack, and a note that outlasts the duty's recovery
//   so, again and again               the note is a risk, since the duty looks healthy between its crashes
//
// In each case the duty runs again after a pause, and the other duties go on meanwhile.
using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Any thread may use it.</summary>
internal sealed class DutySupervisor
{
    /// <summary>Begins the entry of the log about a crash.</summary>
    public const string CrashNotice = "Internal error in a duty";

    public const int FailurePauseMs = 1000;

    // A series of crashes ends when the duty has run this long without one.
    private const int RecoveryMs = 60_000, RiskyCrashCount = 3;

    private readonly ConcurrentDictionary<DutyKind, DutyFailure> _failures = [];
    private readonly ConcurrentDictionary<DutyKind, Crash> _crashes = [];

    /// <summary>The duties whose last run has failed.</summary>
    public DutyFailure[] Failures => [.. _failures.Values.OrderBy(static failure => $"{failure}", StringComparer.Ordinal)];

    /// <summary>A finding for each duty that has crashed since this process began.</summary>
    public IEnumerable<Finding> CrashFindings(string address) =>
        _crashes.Values.OrderBy(static crash => crash.Duty.Name, StringComparer.Ordinal).Select(crash => new Finding(
            crash is { IsRecent: true, SeriesCount: >= RiskyCrashCount } ? Severity.Risk : Severity.Note, FindingCode.DutyCrashed, address,
            $"On {address}, the duty '{crash.Duty.Name}' crashed at {TimeText.Of(crash.UnixMs)}, and was restarted.", crash.Summary,
            "This is a bug in Hexad. Please report it with the stack trace from the service's log."));

    /// <summary>Runs a duty on the calling thread until the service ends.</summary>
    public void Repeat(Duty duty, DutyContext context)
    {
        using IDisposable? resources = duty.Resources;
        for (string? failure = null; !context.Stopping.IsCancellationRequested;)
        {
            // A duty that runs for good has recovered once it is running.
            if (duty.Resources is null) _failures.TryRemove(duty.Kind, out _);
            failure = RunOnce(duty, context, failure);
            if (failure is null) _failures.TryRemove(duty.Kind, out _);
            else _failures[duty.Kind] = new DutyFailure(duty.Kind, failure);
            Ambient.SleepUnlessCanceled(failure is null ? duty.PauseMs : Math.Max(duty.PauseMs, FailurePauseMs), context.Stopping);
        }
    }

    // Returns why the run has failed, or null.
    private string? RunOnce(Duty duty, DutyContext context, string? lastFailure)
    {
        try
        {
            duty.Run(context);
            return null;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            if (e.Message != lastFailure && !context.Stopping.IsCancellationRequested) context.Log(e.Message);
            return e.Message;
        }
        // An interrupted thread is meant to end.
        catch (Exception e) when (e is not ThreadInterruptedException)
        {
            Crash? last = _crashes.GetValueOrDefault(duty.Kind);
            var crash = new Crash(duty.Kind, $"{e.GetType().Name}: {e.Message.ReplaceLineEndings(" ")}", e.StackTrace, Ambient.UnixMs)
            {
                SeriesCount = last is { IsRecent: true } ? last.SeriesCount + 1 : 1,
                RecentUntilMs = Ambient.NowMs + Math.Max(duty.PauseMs, FailurePauseMs) + RecoveryMs,
            };
            // A bug that strikes in every run must not fill the disk.
            if (last is null || last.Stack != crash.Stack) context.Log($"{CrashNotice}: {e}");
            _crashes[duty.Kind] = crash;
            return $"{CrashNotice}: {crash.Summary}";
        }
    }

    private sealed record Crash(DutyKind Duty, string Summary, string? Stack, long UnixMs)
    {
        public long SeriesCount { get; init; }

        public long RecentUntilMs { get; init; }

        public bool IsRecent => Ambient.NowMs < RecentUntilMs;
    }
}
