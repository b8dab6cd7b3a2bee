using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>Follows a script on a single shard, and finds the call at which a sharded cluster would end it.</summary>
internal sealed class ShardingForecast
{
    private const int FirstKey = 3;

    private readonly KeySlots _slots;
    private readonly bool _isAlone;
    private readonly long _maxBytes;
    private RestartWork? _work;
    private int _slot, _restartCount;
    private int? _commonSlot;
    private bool _hasEffect;

    // The keys that would have been copied; null while the script would run in _slot.
    private HashSet<string>? _copied;

    /// <summary>For a call whose declared keys have this slot, or none in common. It is alone if it is not in MULTI.</summary>
    public ShardingForecast(NodeState node, in Arguments call, int keyCount, int slot, bool isAlone)
    {
        (_slots, _slot, _isAlone, _maxBytes) = (node.KeySlots, slot, isAlone, node.Options.ClusterTransactionMaxBytes);
        for (int i = 0; slot < 0 && i < keyCount; i++) (_copied ??= []).Add(Encoding.Latin1.GetString(call[FirstKey + i]));
    }

    /// <summary>Takes the next call of the script.</summary>
    public bool Allows(CommandRow row, in Arguments call)
    {
        bool isAllowed = !ScriptSlots.UsesKeys(row) ? _copied is null || !row.UsesAllKeys : AllowsKeys(row, call);
        _hasEffect |= (row.Flags & (Flags.Write | Flags.MayReplicate)) != 0;
        return isAllowed;
    }

    private bool AllowsKeys(CommandRow row, in Arguments call)
    {
        _commonSlot = ScriptSlots.CommonSlot(_commonSlot, row, call, _slots);
        if (_copied is null && !ScriptSlots.Leaves(_slot, row, call, _slots)) return true;
        if (_copied is null && (!_isAlone || (_hasEffect && _slot != ScriptSlots.None))) return false;
        string[] keys = [.. ScriptSlots.KeysOf(row, call).Select(Encoding.Latin1.GetString)];
        if (_copied is not null && !row.UsesAllKeys && (row.Has(Traits.NamesChannel) || keys.All(_copied.Contains))) return true;
        if (_isAlone && _commonSlot is >= 0 and int slot) (_slot, _copied) = (slot, null);
        else if (row.UsesAllKeys) return false;
        else return AllowsRestart(keys);
        return true;
    }

    // The sizes of the values are not known here.
    private bool AllowsRestart(string[] keys)
    {
        _copied ??= [];
        _work ??= new RestartWork();
        _work.AddRun(_copied.Count, valueBytes: 0);
        _copied.UnionWith(keys);
        return !_work.IsExcessive(_restartCount++, _maxBytes);
    }
}
