// What a dry run sees. Its cost follows from its commands, not from the size of its keys. A key is in one of these states:
//
//   unchanged   it is read in the node's own data
//   Copied      it is small or missing, and commands run on a copy in the scratch keyspace
//   Partial     it is large. A placeholder there has its expiration, and a PartialValue follows its elements
//   Unknown     it is large, and has had a write that no PartialValue can follow
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Keyspace;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>Follows the writes of a dry run without changing the node's data.</summary>
internal sealed class DataOverlay(OverlayStore store) : IDataOverlay
{
    // Keys with up to this much memory are copied whole.
    private const int MaxCopyBytes = 16 << 10;

    // The part of a transaction runs at the time of its latest lock, which is at most a few seconds later.
    private const int NearExpiryMs = 10_000;

    private readonly Dictionary<(int Database, string Name), Shadow> _shadows = [];

    private enum KeyState { Copied, Partial, Unknown }

    public Certainty Certainty { get; private set; }

    public byte[]? Run(CommandRow row, in Arguments call, int database, bool isResp3)
    {
        string[] arguments = TextsOf(row, call);
        List<string> keys = [];
        for (var each = new CallKeys(row, call); each.MoveNext();) keys.Add(arguments[each.Position]);

        store.Database = database;
        if (keys.Exists(ExpiresSoon) || row.Tips.Contains("nondeterministic_output")) Weaken(Certainty.AtThisTime);
        // It may change keys that it does not name.
        if (row.Has(Traits.WritesOtherDatabase) || (row.Has(Traits.MayWriteOtherDatabase) && call.Count > 4)) Weaken(Certainty.Possible);
        else if (CanFollow(row) && Run(row, arguments, keys, isResp3) is { } reply)
        {
            if (ChoosesAtRandom(arguments[0]) && reply is not (ReplyText.Null or ReplyText.EmptyArray)) Weaken(Certainty.Possible);
            return Encoding.Latin1.GetBytes(reply);
        }

        if (row.MayWrite) keys.ForEach(key => Enter(key, new Shadow(KeyState.Unknown)));
        return null;
    }

    public long BytesOf(int database, string key)
    {
        store.Database = database;
        return store.BytesOf(key);
    }

    public RestoringCall? CallToRestore(int database, string key)
    {
        store.Database = database;
        return store.CallToRestore(key) is { } call ? new RestoringCall(database, call.Bytes, call.Ranges) : null;
    }

    public Inverse? InverseOf(CommandRow row, in Arguments call, int database, string key)
    {
        if (BytesOf(database, key) <= MaxCopyBytes) return null;
        EntryRef entry = store.Original(key);
        // A key that loses its last element also loses its expiration.
        string[][] last = entry.TryGetExpiry(out UnixMs at) ? [["PEXPIREAT", key, $"{at.Value}"]] : [];
        if (new InverseCalls(store, key).Of(entry.Type, TextsOf(row, call)) is not { } inverse) return null;
        return reply => last.Concat(inverse(reply))
            .Select(words => TransactionCall.Of(0, database, Array.ConvertAll(words, Encoding.Latin1.GetBytes)))
            .Select(each => new RestoringCall(database, each.Bytes, each.Ranges));
    }

    public void Dispose() => store.Clear();

    private static string[] TextsOf(CommandRow row, in Arguments call)
    {
        string[] arguments = new string[call.Count];
        arguments[0] = row.FullName.Split('|')[0].ToUpperInvariant();
        for (int i = 1; i < arguments.Length; i++) arguments[i] = Encoding.Latin1.GetString(call[i]);
        return arguments;
    }

    private static bool CanFollow(CommandRow row) =>
        row is { IsDataCommand: true, NamesAllKeys: true } && !row.Has(Traits.ShowsAccesses) && !CopyRun.IsUnavailable(row);

    private static bool ChoosesAtRandom(string name) => name is "SPOP" or "SRANDMEMBER" or "HRANDFIELD" or "ZRANDMEMBER" or "VRANDMEMBER";

    private static bool IgnoresValue(string[] call) => call[0] switch
    {
        "EXISTS" or "TOUCH" or "DEL" or "UNLINK" or "PERSIST" or "SETEX" or "PSETEX" or "SETNX" or "MSET" => true,
        "EXPIRE" or "PEXPIRE" or "EXPIREAT" or "PEXPIREAT" or "TTL" or "PTTL" or "EXPIRETIME" or "PEXPIRETIME" => true,
        "SET" => call[3..].All(static option => option.ToUpperInvariant() is not ("GET" or ['I', 'F', ..])),
        _ => false,
    };

    private string? Run(CommandRow row, string[] call, List<string> keys, bool isResp3)
    {
        bool onlyReads = (row.Flags & (Flags.ReadOnly | Flags.Write | Flags.MayReplicate)) == Flags.ReadOnly;
        if (onlyReads && keys.TrueForAll(IsReadInPlace)) return store.Read(call, isResp3);
        List<Shadow> shadows = keys.ConvertAll(ShadowOf);
        if (shadows.Exists(static shadow => shadow.State == KeyState.Unknown)) return null;
        if (shadows.TrueForAll(static shadow => shadow.State == KeyState.Copied))
            return DiffersOnCopies(row, keys) ? null : store.Run(call, isResp3);
        if (IgnoresValue(call)) return RunOnPlaceholders(call, keys, isResp3);
        if (onlyReads && shadows.TrueForAll(static shadow => shadow is { State: KeyState.Partial, HasChanged: false }))
            return keys.TrueForAll(HasPureReads) ? store.Read(call, isResp3) : null;
        string? reply = call switch
        {
            ["TYPE", _] => store.Read(call),
            ["RPOPLPUSH", var source, var target] => Move(source, target, "RIGHT", "LEFT"),
            ["LMOVE", var source, var target, var from, var to] => Move(source, target, from.ToUpperInvariant(), to.ToUpperInvariant()),
            _ => keys is [var key] && key == call[1] ? RunOnKey(call) : null,
        };
        // Integers, statuses and errors are the same in both protocols.
        return !isResp3 || reply is [':' or '+' or '-', ..] ? reply : null;
    }

    // A copy of a hash table has another order.
    private bool DiffersOnCopies(CommandRow row, List<string> keys) =>
        (CopyRun.HasCursor(row) || row.Tips.Contains("nondeterministic_output_order"))
        && keys.Exists(key => IsUnordered(store.Original(key)) || IsUnordered(store.Copy(key)));

    private static bool IsUnordered(EntryRef entry) =>
        entry is { Found: true, Encoding: not (ObjectEncoding.Listpack or ObjectEncoding.ListpackWithExpiry or ObjectEncoding.IntegerSet) };

    private string? RunOnPlaceholders(string[] call, List<string> keys, bool isResp3)
    {
        string? reply = store.Run(call, isResp3);
        foreach (string key in keys)
            if (store.Copy(key) is not { Found: true, Type: ObjectType.List }) Enter(key, new Shadow(KeyState.Copied));
        return reply;
    }

    private string? RunOnKey(string[] call)
    {
        Shadow shadow = ShadowOf(call[1]);
        if (shadow.State != KeyState.Partial) return shadow.State == KeyState.Copied ? store.Run(call) : null;
        if (shadow.Value?.Run(call) is not { } reply)
        {
            string? preview = shadow.HasChanged ? null : WritePreview.ReplyTo(call, read => store.Read(read) ?? ReplyText.Error);
            if (preview is not null) Enter(call[1], new Shadow(KeyState.Unknown));
            return preview;
        }

        if (shadow.Value.IsGone) store.Run(["DEL", call[1]]);
        Enter(call[1], shadow.Value.IsGone ? new Shadow(KeyState.Copied) : shadow with { HasChanged = true });
        return reply;
    }

    // The push comes first, so that a list which rotates its only element keeps its expiration.
    private string? Move(string source, string target, string from, string to)
    {
        if (from is not ("LEFT" or "RIGHT") || to is not ("LEFT" or "RIGHT")) return null;
        string? element = RunOnKey(["LINDEX", source, from == "LEFT" ? "0" : "-1"]);
        if (element is null or ReplyText.Null or ['-', ..]) return element;
        string? pushed = RunOnKey([$"{to[0]}PUSH", target, ReplyText.TextOf(element)]);
        return pushed is [':', ..] ? RunOnKey([$"{from[0]}POP", source]) : pushed;
    }

    // A read of a missing key would be reported as a miss.
    private bool IsReadInPlace(string key) => !_shadows.ContainsKey((store.Database, key)) && HasPureReads(key);

    // A t-digest merges its values when it is read.
    private bool HasPureReads(string key) => store.Original(key) is { Found: true, Type: not ObjectType.TDigest };

    private bool ExpiresSoon(string key) =>
        store.Original(key) is { Found: true } entry && entry.TryGetExpiry(out UnixMs at) && at.Value - store.Now.Value < NearExpiryMs;

    private Shadow ShadowOf(string key)
    {
        if (_shadows.TryGetValue((store.Database, key), out Shadow? known)) return known;
        if (store.Original(key) is not { Found: true } entry) return Enter(key, new Shadow(KeyState.Copied));
        if (DataType.Of(entry.Type).HasLinks(entry)) return Enter(key, new Shadow(KeyState.Unknown));
        if (store.TryCopy(key, MaxCopyBytes)) return Enter(key, new Shadow(KeyState.Copied));
        store.Run(["RPUSH", key, "placeholder"]);
        // A key lives through the millisecond of its expiration, but that time cannot be set any more.
        if (entry.TryGetExpiry(out UnixMs expiry)) store.Run(["PEXPIREAT", key, $"{expiry.Value}"]);
        return Enter(key, new Shadow(store.Copy(key).Found ? KeyState.Partial : KeyState.Unknown, PartialValue.Of(entry.Type, key, store)));
    }

    private Shadow Enter(string key, Shadow shadow) => _shadows[(store.Database, key)] = shadow;

    private void Weaken(Certainty certainty) => Certainty = certainty > Certainty ? certainty : Certainty;

    private sealed record Shadow(KeyState State, PartialValue? Value = null, bool HasChanged = false);
}
