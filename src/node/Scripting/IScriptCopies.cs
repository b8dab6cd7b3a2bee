using System;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>Copies of a script's keys, on which it runs in place of this node's data. Nothing there takes effect yet.</summary>
public interface IScriptCopies
{
    /// <summary>Why the run has ended and will be dropped; null while it may go on.</summary>
    string? Refusal { get; }

    /// <summary>What math.random has drawn at this point of an earlier run, or else the fresh number.</summary>
    double RepeatRandom(double fresh);

    /// <summary>A script begins, with this SHA-1 or function name.</summary>
    void Begin(string name);

    /// <summary>Runs a command that the user may call. Its reply is valid until the next one.</summary>
    /// <param name="session">That of the script.</param>
    /// <param name="row">The command.</param>
    /// <param name="call">Its arguments.</param>
    /// <param name="needsMemory">Whether a server that is out of memory would refuse it.</param>
    ReadOnlySpan<byte> Run(Session session, CommandRow row, in Arguments call, bool needsMemory);

    /// <summary>Keeps a line of <c>redis.log</c>.</summary>
    void Log(LogLevel level, string text);

    /// <summary>The script has called <c>redis.set_repl</c> to keep this call from the replicas or the log.</summary>
    void RestrictPropagation(CommandRow row, in Arguments call);

    /// <summary>The node has ended the script.</summary>
    void Killed(string reason);
}
