using System;
using Hexad.Core;

namespace Hexad.Options;

/// <summary>The kind of value that an option has.</summary>
public enum OptionKind : byte
{
    Bool, Number, Text,

    /// <summary>One keyword out of a list.</summary>
    Keyword,

    /// <summary>Several arguments.</summary>
    Arguments,
}

[Flags]
public enum OptionTraits : ushort
{
    None = 0,
    Live = 1 << 0,
    Sensitive = 1 << 1,
    Hidden = 1 << 2,
    Protected = 1 << 3,
    DenyLoading = 1 << 4,
    Volatile = 1 << 5,

    /// <summary>Takes several arguments.</summary>
    HasSeveralTokens = 1 << 6,

    /// <summary>Setting it to an empty text unsets it.</summary>
    EmptyIsNull = 1 << 7,
}

/// <summary>Everything about an option except its value, generated from its declaration.</summary>
public sealed class OptionRow
{
    public OptionRow(OptionId id, string name, OptionKind kind, OptionTraits traits, string defaultText)
    {
        Id = id;
        Name = name;
        Kind = kind;
        Traits = traits;
        DefaultText = defaultText;
    }

    public OptionId Id { get; }

    public string Name { get; }

    public string? Alias { get; init; }

    public OptionKind Kind { get; }

    public OptionTraits Traits { get; }

    /// <summary>The default value as CONFIG GET returns it.</summary>
    public string DefaultText { get; }

    public long Min { get; init; }

    public ulong Max { get; init; }

    public OptionUnit Unit { get; init; }

    public OptionCheck Check { get; init; }

    /// <summary>What the node updates when the value changes.</summary>
    public OptionUpdates Updates { get; init; }

    /// <summary>The keywords, in the order in which the error message lists them.</summary>
    public string[] Keywords { get; init; } = [];

    /// <summary>The enum value of each keyword.</summary>
    public long[] KeywordValues { get; init; } = [];

    public string? Pending { get; init; }

    /// <summary>The warning for the log if the feature of the option is missing; else null.</summary>
    public string? PendingWarning =>
        Pending is null ? null : "Option '" + Name + "' has no effect yet: Hexad does not support " + Pending + ".";

    public string Section { get; init; } = "";

    public string? Help { get; init; }

    public string? Sample { get; init; }

    /// <summary>
    /// Whether shared settings have it. They lack what a node needs to reach the others and to load its data, and what tools and tests
    /// set on single nodes.
    /// </summary>
    public bool CanBeShared => Is(OptionTraits.Live) && SharedOptions.Has(Name)
        && !Is(OptionTraits.Sensitive | OptionTraits.Protected | OptionTraits.Hidden) && !Name.StartsWith("tls-", StringComparison.Ordinal)
        && Name is not ("masteruser" or "standby-user" or "standby-tls" or "appendonly" or "import-mode");

    /// <summary>Whether CONFIG SET changes shared settings with it. <c>requirepass</c> changes the default user.</summary>
    public bool ChangesSharedSettings => CanBeShared || Id == OptionId.RequirePass;

    public bool Is(OptionTraits trait) => (Traits & trait) != 0;
}
