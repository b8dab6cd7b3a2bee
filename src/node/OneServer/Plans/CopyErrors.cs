using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>Why calls cannot run on copies. Each error says that nothing has run, since it can come in the middle of a script.</summary>
internal static class CopyErrors
{
    /// <summary>Its keys were locked for a function that only reads.</summary>
    public const string Replaced = "TRYAGAIN The function has been replaced by one that writes while its call waited. Nothing has run";

    public const string RestrictsPropagation =
        $"CROSSSLOT {Subject} can use redis.set_repl only for keys that it creates and deletes again. Nothing has run";

    public const string KeysKeepChanging =
        "CROSSSLOT A script has used other undeclared keys each time that it has started again. Nothing has run. Pass its keys in KEYS";

    private const int MaxShownBytes = 64;
    private const string Subject = "A script or transaction that runs on copies of keys in several slots";
    private const string Hint = ". Nothing has run. Give the keys the same hash tag, as in {user1}:a and {user1}:b";

    public static string TooMuchWork(ReadOnlySpan<byte> key) =>
        $"CROSSSLOT A script may copy {ScriptRedirect.MaxRuns} times cluster-transaction-max-bytes to find keys that it has not declared, "
        + $"and this one still lacks '{Shown(key)}'. Nothing has run. Pass its keys in KEYS, or give them the same hash tag";

    public static string Unavailable(CommandRow row) => row.Keys.Length > 0
        ? Unavailable(PortErrors.NameOf(row))
        : $"CROSSSLOT {Subject} cannot use {PortErrors.NameOf(row)}. Nothing has run. Call it by itself";

    public static string Unavailable(string what) => $"CROSSSLOT {Subject} cannot use {what}{Hint}";

    public static string TooLarge(long bytes, long maxBytes) =>
        $"ERR {Subject} may copy at most {maxBytes} bytes (cluster-transaction-max-bytes), and these keys have {bytes}{Hint}";

    public static string TooMuchMemory(long maxBytes) =>
        $"ERR {Subject} may have at most {maxBytes} bytes of values, replies and messages (twice cluster-transaction-max-bytes){Hint}";

    public static string TooLong(int maxMs) => $"ERR {Subject} may run for at most {maxMs} ms{Hint}";

    public static string ClocksApart(CommandRow row, long ms) =>
        $"ERR {Subject} cannot set an expiration with {PortErrors.NameOf(row)} on shards whose clocks are {ms} ms apart. "
        + "Nothing has run. Synchronize the clocks";

    public static string Killed(string reason) => $"ERR {reason.TrimEnd('.')}. Nothing has run";

    private static string Shown(ReadOnlySpan<byte> key) =>
        key.Length <= MaxShownBytes ? KeyGroup.Escape(key) : KeyGroup.Escape(key[..MaxShownBytes]) + "...";
}
