// The entries of the document are divided into three shares, each with a limit of its own. Users can fill two of them. The cluster must
// then still be able to store the decision that rebuilds a lost copy, to resize its nodes and to change its passwords.
//
// The limits are checked only when an amendment is decided, so every node reads and stores a document of any size. The progress of
// readers is no amendment, and is never refused.
using System;
using System.Linq;
using Hexad.Durability;

namespace Hexad.SharedFacts;

/// <summary>Decides whether a change of the document fits.</summary>
internal static class DocumentShares
{
    public const string TooLarge = "ERR The entries of tools may take 1 MB together";

    // Enough for an option that the cluster sets, or for one of its users with all passwords of a rotation. There are too few such entries
    // to fill the cluster's share.
    private const int ShortSettingBytes = 2048;

    private const string Tool = SharedDocument.ToolPrefix;

    private static readonly string[] OwnPrefixes =
    [
        Holders.Entry, SettingEntries.Revision, Tool + "manager", Tool + "operation", Tool + "region",
        Tool + Control.Resize.MemoryEntry, Tool + "unprinted-password",
    ];

    private static readonly string[] OwnUsers = [SettingEntries.User + "default", SettingEntries.User + "hexad"];

    private enum Share
    {
        /// <summary>What the cluster needs to repair and change itself.</summary>
        Cluster,

        /// <summary>The other users and options.</summary>
        Settings,

        /// <summary>The entries of other tools, and those whose size follows from users, their calls or their readers.</summary>
        Tools,
    }

    /// <summary>The error for a change that lets a share grow beyond its limit, or null. A share that is too large may shrink.</summary>
    public static string? WhyTooLarge(SharedDocument present, SharedDocument next)
    {
        bool Overflows(Share share) => BytesOf(share, next) > Math.Max(SharedDocument.MaxBytes, BytesOf(share, present));
        if (Overflows(Share.Settings)) return "ERR Users and options may take 1 MB together";
        if (Overflows(Share.Tools)) return TooLarge;
        return Overflows(Share.Cluster) ? "ERR The cluster's own records may take 1 MB together" : null;
    }

    private static long BytesOf(Share share, SharedDocument document) => document.Entries
        .Where(entry => ShareOf(entry.Key, entry.Value) == share).Sum(static entry => (long)entry.Key.Length + entry.Value.Length);

    private static Share ShareOf(string name, string value)
    {
        if (!SettingEntries.IsSetting(name))
            return OwnPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)) ? Share.Cluster : Share.Tools;
        bool mayBeSetByCluster = name.StartsWith(SettingEntries.Option, StringComparison.Ordinal) || OwnUsers.Contains(name);
        return mayBeSetByCluster && value.Length <= ShortSettingBytes ? Share.Cluster : Share.Settings;
    }
}
