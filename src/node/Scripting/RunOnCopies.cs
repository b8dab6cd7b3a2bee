using System;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// A run whose commands work on copies. The role, the memory and the slots of this node do not matter to it: the owners of the keys check
/// theirs when the result is stored.
/// </summary>
internal sealed class RunOnCopies(
    NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, Sandbox sandbox, Session caller, Session session,
    ScriptRun.Request request, IScriptCopies copies)
    : ScriptRun(node, serving, permissions, scripts, sandbox, caller, session, request)
{
    private readonly ScriptFlags _flags = request.Flags;
    private bool _needsMemory;

    public override void Log(LogLevel level, string text)
    {
        copies.Log(level, text);
        EndIfRefused();
    }

    public override void RestrictPropagation(PropagationTarget target) => Target = target;

    // As on one server: a script with flags is judged by these, and another by its first write.
    protected override string? Admit(CommandRow row, in Arguments call)
    {
        _needsMemory = (_flags & ScriptFlags.Undeclared) != 0
            ? !HasWritten && (row.Flags & Flags.DenyOom) != 0
            : (_flags & ScriptFlags.AllowOom) == 0;
        return null;
    }

    protected override ReadOnlySpan<byte> Dispatch(CommandRow row, in Arguments call)
    {
        if (Target != PropagationTarget.Both) copies.RestrictPropagation(row, call);
        ReadOnlySpan<byte> reply = copies.Run(Session, row, call, _needsMemory);
        EndIfRefused();
        return reply;
    }

    // The interrupt raises an error that pcall cannot catch.
    private void EndIfRefused()
    {
        if (copies.Refusal is not { } refusal) return;
        EndWith(refusal);
        Sandbox.State.RunInterrupt();
    }
}
