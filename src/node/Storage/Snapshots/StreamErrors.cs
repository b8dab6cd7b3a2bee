using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>
/// What a replica does if a command of the replication stream fails, or if writes cannot be saved on disk: its data may then differ from
/// the primary's. Errors are always logged; the options decide what follows (<c>propagation-error-behavior</c>,
/// <c>replica-ignore-disk-write-errors</c>):
///
/// <code>
///                    unsupported command    other failure    other failure on a writable replica
///   resync           full copy              full copy        continue
///   ignore           continue               continue         continue
///   panic…           full copy              exit             continue
/// </code>
/// </summary>
public sealed class StreamErrors(NodeState node, ServingModule serving, Scripts scripts)
{
    private const int RepeatMs = 10_000;
    private const int MaxTextLength = 400;
    private static readonly string[] SyntaxErrors =
        ["ERR syntax error", "ERR wrong number of arguments", "ERR unknown argument", "ERR unknown command", "ERR Invalid stream ID"];
    private string _lastText = "";
    private MonotonicMs _textAgainAt;
    private MonotonicMs _diskAgainAt;

    /// <summary>Whether the node is shutting down because of an error: no more commands are applied.</summary>
    public bool HasPanicked { get; private set; }

    // A member of a durable shard must not confirm a command that it has passed over.
    private PropagationError Behavior => node is { IsDurableMember: true, Options.PropagationErrorBehavior: PropagationError.Ignore }
        ? PropagationError.Resync : node.Options.PropagationErrorBehavior;

    /// <summary>Why the stream ends before the unit that has this command, or null.</summary>
    public string? WhyNot(in Arguments call)
    {
        if (node.Names.FindLogged(call) is not null || Behavior == PropagationError.Ignore) return null;
        node.Statistics.UnexpectedErrorReplies++;
        return $"Hexad does not support the command '{Encoding.Latin1.GetString(call[0])}'";
    }

    /// <summary>Runs a command of the stream. It has failed only if the stream cannot continue.</summary>
    public ApplyOutcome Watch(Session session, in Arguments call, int size)
    {
        if (!MayWrite(call)) return ApplyOutcome.Of("the node is unable to write to disk");
        long returned = scripts.ReturnedCount;
        ApplyOutcome outcome = Execute(serving, session, call, size);
        if (outcome.Fault is not { } error) return outcome;
        // A script that has run to its end may return an error as its result, and did so on the primary, too.
        bool isResult = scripts.ReturnedCount != returned;
        // A primary in a cluster reports the state of its slots, also to a replica that is in no cluster. That changes no data.
        bool isAboutSlots = node.Names.FindLogged(call) is { Group: Group.Cluster } row && (row.Flags & Flags.Write) == 0;
        return ApplyOutcome.Of(Failed(error, call, isHarmless: isResult || isAboutSlots));
    }

    /// <summary>A command needs a database that this node lacks. Returns why the stream cannot continue, or null.</summary>
    public string? LacksDatabase(int index, in Arguments call)
    {
        string option = node.Options.IsSharded ? "cluster-databases" : "databases";
        return Failed($"ERR DB index is out of range: the master uses database {index}, and {option} is {node.Databases.VisibleCount} here",
            call, isHarmless: false);
    }

    /// <summary>A text that may contain arguments, as one line of limited length for the log and for INFO.</summary>
    public static string OneLine(string text)
    {
        var line = new StringBuilder();
        foreach (char c in text.AsSpan(0, Math.Min(text.Length, MaxTextLength))) line.Append(c is >= ' ' and <= '~' ? c : '?');
        return line.ToString();
    }

    /// <summary>Runs a command that has succeeded elsewhere. Its fault is an error reply, which it should never get.</summary>
    public static ApplyOutcome Execute(ServingModule serving, Session session, in Arguments call, int size)
    {
        ReplyWriter reply = serving.Dispatcher.ReplyTo(session);
        long errors = reply.Errors;
        reply.KeepsErrorTexts = true;
        bool hasRun = serving.Dispatcher.Execute(session, call, size);
        reply.KeepsErrorTexts = false;
        return hasRun ? ApplyOutcome.Of(reply.Errors == errors ? null : reply.LastErrorText) : ApplyOutcome.Waits;
    }

    /// <summary>
    /// No server propagates a malformed command, so an error about the syntax means an option of a newer version.
    /// Returns the message about that, or null for other errors. A script can return any error, and did so elsewhere, too.
    /// </summary>
    public static string? WhyUnsupported(NodeState node, string error, in Arguments call) =>
        Array.Exists(SyntaxErrors, beginning => error.StartsWith(beginning, StringComparison.Ordinal))
            && (node.Names.FindLogged(call)?.Flags & Flags.RunsScript) is null or 0
            ? $"Hexad does not support this form of the command '{Encoding.Latin1.GetString(call[0])}' ({error})" : null;

    // Whether commands may be applied although saving fails; if not, the node shuts down.
    private bool MayWrite(in Arguments call)
    {
        if ((node.Conditions & (uint)NodeConditions.DiskFailed) == 0) return true;
        if (node.Names.FindLogged(call) is not { } row || (row.Flags & Flags.Write) == 0) return true;
        // A member of a durable shard is a copy also from memory, and its shard knows that it cannot store.
        if (!node.Options.ReplicaIgnoreDiskErrors && !node.IsDurableMember)
        {
            Panic("Replica was unable to write command to disk.");
            return false;
        }

        if (node.Now.Monotonic < _diskAgainAt) return true;
        _diskAgainAt = node.Now.Monotonic + RepeatMs;
        node.Host.Log(LogLevel.Warning, "Replica is applying a command even though it is unable to write to disk.");
        return true;
    }

    private string? Failed(string error, in Arguments call, bool isHarmless)
    {
        // This node has started from a dump that was written in the middle of the value. Nobody has made an error.
        if (error == ArrivingValues.NotOpen && !isHarmless) return "the first parts of a value are missing";
        node.Statistics.UnexpectedErrorReplies++;
        string command = node.Names.FindLogged(call)?.FullName ?? "<unknown>";
        Log($"== CRITICAL == This replica is sending an error to its master: '-{OneLine(error)}' after processing the command '{command}'");
        PropagationError behavior = Behavior;
        if (behavior == PropagationError.Ignore) return null;
        string? unsupported = WhyUnsupported(node, error, call);
        // As Redis: the data of a writable replica may differ, so it continues.
        if (!node.IsReadOnlyAsReplica) return unsupported;
        if (behavior != PropagationError.Resync)
            Panic($"This replica panicked sending an error to its master after processing the command '{command}'");
        else if (isHarmless) return null;
        return unsupported ?? $"the command '{command}' has failed ({error})";
    }

    private void Log(string text)
    {
        if (text == _lastText && node.Now.Monotonic < _textAgainAt) return;
        _lastText = text;
        _textAgainAt = node.Now.Monotonic + RepeatMs;
        node.Host.Log(LogLevel.Warning, text);
    }

    private void Panic(string why)
    {
        HasPanicked = true;
        node.Host.Log(LogLevel.Warning, "Exiting, as configured by propagation-error-behavior or replica-ignore-disk-write-errors: " + why);
        node.Host.Exit(1);
    }
}
