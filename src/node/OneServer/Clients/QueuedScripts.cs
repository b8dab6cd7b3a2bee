using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Scripting;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The cache of scripts at one position in MULTI. SCRIPT LOAD and FLUSH may run after the calls behind them.</summary>
internal sealed class QueuedScripts(KnownScripts known, ExecRoles roles)
{
    private Dictionary<ScriptId, byte[]>? _loaded;
    private bool _isFlushed;

    /// <summary>Takes the next call.</summary>
    public void Add(CommandRow row, in Arguments call)
    {
        bool isEval = (row.Flags & Flags.RunsScript) != 0 && !row.Has(Traits.NamesScript | Traits.NamesFunction);
        int sourceAt = roles.Of(row) is ExecRole.LoadsScript ? 2 : isEval && _isFlushed ? 1 : 0;
        if (sourceAt > 0) (_loaded ??= [])[ScriptId.Of(call[sourceAt])] = call[sourceAt].ToArray();
        if (roles.Of(row) is not ExecRole.FlushesScripts || call.Count > 3) return;
        if (call.Count == 3 && !Ascii.EqualsIgnoreCase(call[2], "sync"u8) && !Ascii.EqualsIgnoreCase(call[2], "async"u8)) return;
        _loaded = null;
        _isFlushed = true;
    }

    /// <summary>Loads the script that a call names, if an earlier call has brought it. False if one has flushed it.</summary>
    public bool TryProvide(CommandRow row, in Arguments call)
    {
        if (!row.Has(Traits.NamesScript) || !ScriptId.TryParse(call[1], out ScriptId id)) return true;
        if (_loaded is null || !_loaded.TryGetValue(id, out byte[]? source)) return !_isFlushed;
        known.Keep(source);
        return true;
    }
}
