// All options of a node. Each is declared as a property with an attribute, in one file for each section of the configuration; a source
// generator writes the implementation. This file has what works for every option by name: lookup, set, get.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Options;

/// <summary>The configuration of one node. Used by the thread of that node only.</summary>
public sealed partial class NodeOptions
{
    private static readonly Dictionary<string, OptionRow> ByName = IndexNames();
    private readonly bool[] _setBefore = new bool[OptionTable.Rows.Length];

    /// <summary>The rows of all options, in the order of declaration.</summary>
    public static ReadOnlySpan<OptionRow> Rows => OptionTable.Rows;

    /// <summary>The row of each name and alias.</summary>
    public static IReadOnlyDictionary<string, OptionRow> Names => ByName;

    /// <summary>"Did you mean …?" for a misspelt name; null if no option has a similar name.</summary>
    public static string? Suggest(string misspelt) =>
        Misspelling.Question(misspelt, ByName.Where(n => !n.Value.Is(OptionTraits.Hidden)).Select(n => n.Key));

    /// <summary>Renamed commands. A command whose new name is empty is disabled.</summary>
    public List<(string Name, string NewName)> RenamedCommands { get; } = [];

    /// <summary>The arguments of each "user" line.</summary>
    public List<string[]> Users { get; } = [];

    /// <summary>What included files have set.</summary>
    public IncludedSettings Included { get; } = new();

    /// <summary>Whether any metric of <see cref="SlotStats"/> is enabled.</summary>
    public bool ClusterSlotStats
    {
        get => SlotStats.Groups != SlotStatGroups.None;
        set => SlotStats = new SlotStatSelection(value ? SlotStatGroups.All : SlotStatGroups.None);
    }

    /// <summary>The absolute path of the configuration file, which CONFIG REWRITE writes; null if there is none.</summary>
    public string? ConfigFile { get; set; }

    /// <summary>What is wrong with values that are valid alone, but not together; null if nothing is.</summary>
    public string? Contradiction => MaxClientsReserved < MaxClients ? SingleShardContradiction
        : $"maxclients-reserved ({MaxClientsReserved}) must be less than maxclients ({MaxClients}): it leaves no connection for clients "
            + "from other machines";

    /// <summary>Finds an option by name or alias, in upper or lower case.</summary>
    public static OptionRow? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>Sets an option to the arguments of a line of a configuration file.</summary>
    /// <returns>Null on success. Otherwise what is wrong, and the value is unchanged.</returns>
    public string? SetFromFile(OptionRow row, ReadOnlySpan<string> arguments)
    {
        bool multi = row.Is(OptionTraits.HasSeveralTokens);
        if (!multi && arguments.Length != 1) return OptionErrors.WrongCount;
        OptionSource source = _setBefore[(int)row.Id] ? OptionSource.FileAgain : OptionSource.FileFirst;
        string[]? split = multi && arguments.Length == 1 && arguments[0].Length > 0 ? ConfigTokens.Split(arguments[0]) : null;
        string? error = SetField(row, split ?? arguments, source);
        if (error is null) _setBefore[(int)row.Id] = true;
        return error;
    }

    /// <summary>Sets an option to the value that CONFIG SET was given.</summary>
    /// <inheritdoc cref="SetFromFile"/>
    public string? Set(OptionRow row, string text)
    {
        if (!row.Is(OptionTraits.HasSeveralTokens)) return SetField(row, [text], OptionSource.Client);
        // As Redis: an empty value has no arguments, which clears options that can be empty; each space starts another argument.
        return SetField(row, text.Length == 0 ? [] : text.Split(' '), OptionSource.Client);
    }

    /// <summary>
    /// The lines that set the current value in a configuration file, without the name. There are none if the option is unset.
    /// </summary>
    public IEnumerable<string> FileLines(OptionRow row)
    {
        if (row.Kind == OptionKind.Arguments) return ArgumentLines(row);
        string text = GetText(row);
        if (row.Kind == OptionKind.Text) return row.Is(OptionTraits.EmptyIsNull) && text.Length == 0 ? [] : [ConfigTokens.Quote(text)];
        if (row.Unit is OptionUnit.Memory or OptionUnit.MemoryOrPercent && ulong.TryParse(text, out ulong bytes))
            return [MemoryText.Of(bytes)];
        return [text];
    }

    /// <summary>Whether the option has its default value.</summary>
    public bool IsDefault(OptionRow row) => GetText(row) == row.DefaultText;

    /// <summary>The warning for the log if the value of an option does not do what it does in Redis or Valkey; else null.</summary>
    /// <remarks>I/O threads always read, which is what "io-threads-do-reads yes" asks for.</remarks>
    public string? WarningAbout(OptionRow row) => IsDefault(row) || row.Id == OptionId.IoThreadsDoReads ? null : row.PendingWarning;

    private static Dictionary<string, OptionRow> IndexNames()
    {
        Dictionary<string, OptionRow> index = new(StringComparer.OrdinalIgnoreCase);
        foreach (OptionRow row in OptionTable.Rows)
        {
            index.Add(row.Name, row);
            if (row.Alias is not null) index.Add(row.Alias, row);
        }

        return index;
    }
}
