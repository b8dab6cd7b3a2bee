using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Options;

[Flags]
public enum ShutdownModes : byte
{
    /// <summary>Save if there are save rules.</summary>
    Default = 0,
    NoSave = 1 << 0,
    Save = 1 << 1,

    /// <summary>Do not wait for replicas.</summary>
    Now = 1 << 2,

    /// <summary>Shut down even if saving fails.</summary>
    Force = 1 << 3,

    /// <summary>Do not shut down while this node is a primary with hash slots, unless forced.</summary>
    Safe = 1 << 4,

    /// <summary>Hand over to a replica first, even if auto-failover-on-shutdown is off.</summary>
    Failover = 1 << 5,
}

/// <summary>The options shutdown-on-sigint and shutdown-on-sigterm: one or more keywords.</summary>
public sealed class ShutdownFlags : IOptionValue<ShutdownFlags>
{
    private static readonly string[] Names = ["default", "save", "nosave", "now", "force", "safe", "failover"];

    private static readonly ShutdownModes[] Modes =
    [
        ShutdownModes.Default, ShutdownModes.Save, ShutdownModes.NoSave, ShutdownModes.Now, ShutdownModes.Force, ShutdownModes.Safe,
        ShutdownModes.Failover,
    ];

    private ShutdownFlags(ShutdownModes ways) => Ways = ways;

    public ShutdownModes Ways { get; }

    public static string? TryParse(ReadOnlySpan<string> words, ShutdownFlags? old, OptionSource source, out ShutdownFlags value)
    {
        value = old ?? new ShutdownFlags(ShutdownModes.Default);
        ShutdownModes sum = ShutdownModes.Default;
        foreach (string word in words)
        {
            int index = Array.IndexOf(Names, word.ToLowerInvariant());
            if (index < 0) return OptionErrors.NotOneOf(Names);
            sum |= Modes[index];
        }

        if (words.Length == 0) return OptionErrors.NotOneOf(Names);
        if ((sum & (ShutdownModes.Save | ShutdownModes.NoSave)) == (ShutdownModes.Save | ShutdownModes.NoSave))
            return OptionErrors.SaveAndNoSave;
        value = new ShutdownFlags(sum);
        return null;
    }

    public string Format() =>
        Ways == ShutdownModes.Default ? Names[0] : string.Join(' ', Names.Where((_, i) => i > 0 && (Ways & Modes[i]) != 0));

    public IEnumerable<string> FileLines() => [Format()];
}
