using System;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.CrossShard;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>
/// After EVAL, a client may call EVALSHA with keys of any shard, also of a new one. So its node keeps the script too, and sends the source
/// to an owner that lacks it.
/// </summary>
internal sealed class KnownScripts(ServingModule serving, Scripts scripts)
{
    private readonly byte[] _eval = serving.State.Names.Configured("eval"u8).ToArray();
    private readonly byte[] _evalReadOnly = serving.State.Names.Configured("eval_ro"u8).ToArray();

    /// <summary>Adds a script to this node's cache, as EVAL does. If it does not compile, the owner replies with the error.</summary>
    public void Keep(ReadOnlySpan<byte> source)
    {
        if (scripts.Load(source, isLoaded: false, out Script? loaded) is null) scripts.Cache.Use(loaded!);
    }

    /// <summary>Sees each call that runs on another node. Returns what turns an EVALSHA into EVAL, or null.</summary>
    public ScriptSource? Use(CommandRow row, in Arguments call)
    {
        if ((row.Flags & Flags.RunsScript) == 0 || row.Has(Traits.NamesFunction)) return null;
        if (!row.Has(Traits.NamesScript))
        {
            Keep(call[1]);
            return null;
        }

        if (!ScriptId.TryParse(call[1], out ScriptId id) || scripts.Cache.Find(id) is not { } script) return null;
        scripts.Cache.Use(script);
        CommandNames names = serving.State.Names;
        CommandRow eval = serving.State.Commands[EvalFor(row)];
        byte[] name = (row.Flags & Flags.ReadOnly) != 0 ? _evalReadOnly : _eval;
        return names.Top(name) == eval ? new ScriptSource(name, script.Source) : null;
    }

    /// <summary>The same for a call within MULTI, which always takes its source along.</summary>
    public TransactionCall WithSource(ClientCall request) => Use(request.Row, request.Whole.Arguments) is { } script
        ? TransactionCall.Of(request.Whole.Slot, request.Database, [[.. EvalFor(request.Row)], script.Source, .. request.Words.AsSpan(2)])
        : request.Whole;

    private static ReadOnlySpan<byte> EvalFor(CommandRow row) => (row.Flags & Flags.ReadOnly) != 0 ? "eval_ro"u8 : "eval"u8;
}
