using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine.Seam;
using Hexad.Options;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

/// <summary>
/// What a replica does if a command of the replication stream fails, or if writes cannot be saved on disk: its data may then differ from
/// the primary's. Errors are always logged; the options decide whether the node continues (<c>propagation-error-behavior</c>,
/// <c>replica-ignore-disk-write-errors</c>).
/// </summary>
internal sealed class StreamErrors(Node node)
{
    private const int RepeatMs = 10_000;
    private static readonly string[] SyntaxErrors =
        ["ERR syntax error", "ERR wrong number of arguments", "ERR unknown argument", "ERR unknown command", "ERR Invalid stream ID"];
    private string _lastText = "";
    private MonotonicMs _textAgainAt;
    private MonotonicMs _diskAgainAt;

    /// <summary>Whether the node is shutting down because of an error: no more commands are applied.</summary>
    public bool HasPanicked { get; private set; }

    /// <summary>Runs a command of the stream. Returns why the stream cannot continue, or null.</summary>
    public string? Watch(Session session, in Arguments call, int size)
    {
        if (Execute(node, session, call, size) is not { } error) return null;
        Failed(error, call);
        return WhyUnsupported(error, call);
    }

    /// <summary>Runs a command that has succeeded elsewhere. Returns its error reply, which it should never get, or null.</summary>
    public static string? Execute(Node node, Session session, in Arguments call, int size)
    {
        ReplyWriter reply = node.Dispatcher.ReplyTo(session);
        long errors = reply.Errors;
        reply.KeepsErrorTexts = true;
        node.Dispatcher.Execute(session, call, size);
        reply.KeepsErrorTexts = false;
        return reply.Errors == errors ? null : reply.LastErrorText;
    }

    /// <summary>
    /// No server propagates a malformed command, so an error about the syntax means an option of a newer version, or a command that is
    /// renamed here. Returns the message about that, or null for other errors. A script can return any error, and did so elsewhere, too.
    /// </summary>
    public static string? WhyUnsupported(string error, in Arguments call) =>
        Array.Exists(SyntaxErrors, beginning => error.StartsWith(beginning, StringComparison.Ordinal))
            && Dispatcher.Find(call)?.FullName is not ("eval" or "evalsha")
            ? $"Hexad does not support this form of the command '{Encoding.Latin1.GetString(call[0])}' ({error})" : null;

    /// <summary>Whether commands may be applied although saving fails; if not, the node shuts down.</summary>
    public bool MayWrite(in Arguments call)
    {
        if ((node.Conditions & (uint)NodeConditions.DiskFailed) == 0) return true;
        if (Dispatcher.Find(call) is not { } row || (row.Flags & Flags.Write) == 0) return true;
        if (!node.Options.ReplicaIgnoreDiskErrors)
        {
            Panic("Replica was unable to write command to disk.");
            return false;
        }

        if (node.Now.Monotonic < _diskAgainAt) return true;
        _diskAgainAt = node.Now.Monotonic + RepeatMs;
        node.Host.Log(LogLevel.Warning, "Replica is applying a command even though it is unable to write to disk.");
        return true;
    }

    private void Failed(string error, in Arguments call)
    {
        node.Statistics.UnexpectedErrorReplies++;
        string command = Dispatcher.Find(call)?.FullName ?? "<unknown>";
        string text = $"== CRITICAL == This replica is sending an error to its master: '-{error}' after processing the command '{command}'";
        if (text != _lastText || node.Now.Monotonic >= _textAgainAt)
        {
            _lastText = text;
            _textAgainAt = node.Now.Monotonic + RepeatMs;
            node.Host.Log(LogLevel.Warning, text);
        }

        // As Redis: the data of a writable replica may differ, so it continues.
        if (node.Options.ReplicaReadOnly && node.Options.PropagationErrorBehavior != PropagationError.Ignore)
            Panic($"This replica panicked sending an error to its master after processing the command '{command}'");
    }

    private void Panic(string why)
    {
        HasPanicked = true;
        node.Host.Log(LogLevel.Warning, "Exiting, as configured by propagation-error-behavior or replica-ignore-disk-write-errors: " + why);
        node.Host.Exit(1);
    }
}
