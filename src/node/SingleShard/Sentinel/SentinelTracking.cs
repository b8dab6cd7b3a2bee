using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>
/// CLIENT TRACKING on the sentinel port. It has no keys, so nothing is ever invalidated; but some libraries switch tracking on for every
/// connection. Each method returns the error without its prefix, or null.
/// </summary>
internal sealed class SentinelTracking
{
    private const int MaxPrefixes = 256;
    private readonly SortedSet<string> _prefixes = new(StringComparer.Ordinal);
    private string _mode = "";
    private bool _skipsOwn;

    public bool IsOn => Redirection >= 0;

    /// <summary>The client that would get the messages: 0 for this one, -1 while tracking is off.</summary>
    public long Redirection { get; private set; } = -1;

    public string? Switch(string[] words, Func<long, bool> isClient)
    {
        HashSet<string> modes = [];
        List<string> prefixes = [];
        long redirection = 0;
        for (int i = 1; i < words.Length; i++)
        {
            string option = words[i].ToLowerInvariant();
            if (option is "bcast" or "optin" or "optout" or "noloop") modes.Add(option);
            else if (option is not ("prefix" or "redirect") || ++i == words.Length) return "syntax error";
            else if (option == "prefix") prefixes.Add(words[i]);
            else if (SentinelCommands.Number(words[i]) is not { } id) return "value is not an integer or out of range";
            else if (!isClient(redirection = id)) return "The client ID you want redirect to does not exist";
        }

        bool skipsOwn = modes.Remove("noloop");
        string mode = modes.FirstOrDefault("");
        switch (words[0].ToLowerInvariant())
        {
            case "off":
                Stop();
                return null;
            case not "on": return "syntax error";
        }

        if (modes.Count > 1) return "BCAST, OPTIN and OPTOUT exclude each other";
        if (prefixes.Count > 0 && mode != "bcast") return "PREFIX option requires BCAST mode to be enabled";
        if (IsOn && mode != _mode && (mode == "bcast" || _mode == "bcast" || (mode != "" && _mode != "")))
            return "Switch tracking off before you change its mode";
        if (_prefixes.Count + prefixes.Count > MaxPrefixes) return $"A connection of the sentinel port may have {MaxPrefixes} prefixes";
        (_mode, _skipsOwn, Redirection) = (mode, skipsOwn, redirection);
        _prefixes.UnionWith(mode == "bcast" && prefixes.Count == 0 ? [""] : prefixes);
        return null;
    }

    public void Stop()
    {
        (_mode, _skipsOwn, Redirection) = ("", false, -1);
        _prefixes.Clear();
    }

    /// <summary>CLIENT CACHING.</summary>
    public string? Choose(string choice) => (choice.ToLowerInvariant(), _mode) is ("yes", "optin") or ("no", "optout")
        ? null
        : "CLIENT CACHING needs YES with tracking in OPTIN mode, or NO in OPTOUT mode";

    /// <summary>CLIENT TRACKINGINFO.</summary>
    public void Describe(ReplyWriter reply)
    {
        string[] flags = [.. ((string[])[IsOn ? "on" : "off", _mode, _skipsOwn ? "noloop" : ""]).Where(static flag => flag.Length > 0)];
        reply.Map(3);
        reply.Bulk("flags"u8);
        reply.Set(flags.Length);
        foreach (string flag in flags) reply.Bulk(flag);
        reply.Bulk("redirect"u8);
        reply.Integer(Redirection);
        reply.Bulk("prefixes"u8);
        reply.Array(_prefixes.Count);
        foreach (string prefix in _prefixes) reply.Bulk(Encoding.Latin1.GetBytes(prefix));
    }
}
