// The manifest of an append-only file: the names of the files that it consists of, in the order in which they are loaded.
//
//   file appendonly.aof.2.base.rdb seq 2 type b        a snapshot; at most one
//   file appendonly.aof.2.incr.aof seq 2 type i        commands since then; several while a rewrite is in progress
//   file appendonly.aof.1.incr.aof seq 1 type h        not needed any more: to be deleted, unless aof-disable-auto-gc is on
//   file appendonly.aof.1.base.rdb seq 1 type h kept kept-17        the same, but to be moved into that subdirectory
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Options;

namespace Hexad.Persistence.Aof;

/// <summary>What a file of an append-only file contains.</summary>
public enum AofFileType
{
    /// <summary>The data at one point in time, as an RDB file or as commands.</summary>
    Base,

    /// <summary>Data that a rewrite has replaced.</summary>
    History,

    /// <summary>Commands that followed.</summary>
    Increment,
}

/// <summary>One file: its name in the directory of the append-only file, and its number among those of its type.</summary>
public sealed record AofFile(string Name, long Sequence, AofFileType Type)
{
    /// <summary>The subdirectory into which a file of the history is moved; null if it is deleted.</summary>
    public string? KeptIn { get; init; }

    /// <summary>
    /// What is wrong with a file of this name that begins with these bytes, or null. A base in RDB format is complete before a manifest
    /// names it, and has a header even without keys. A file of commands may be empty.
    /// </summary>
    public static string? FaultOfStart(string name, ReadOnlySpan<byte> start)
    {
        bool hasContent = start.StartsWith("REDIS"u8) || start.StartsWith("VALKEY"u8) || start is [(byte)'*' or (byte)'#', ..];
        if (hasContent || !name.EndsWith(".base.rdb", StringComparison.Ordinal)) return null;
        return $"The base file {name} {(start.IsEmpty ? "is empty" : "does not begin with an RDB header")}: the keys that it had are "
            + "missing. If another node has them, move this directory aside and let this node copy from there as a replica. Otherwise "
            + "restore the file from a backup. To start without these keys, remove its line from the manifest.";
    }
}

/// <summary>The manifest, which does not change: a change makes another one.</summary>
public sealed class AofManifest
{
    private const int MaxLineLength = 1024;

    /// <summary>A manifest without files.</summary>
    public static AofManifest Empty { get; } = new() { Files = [] };

    /// <summary>The files: the base, history with the latest first, and increments.</summary>
    public required IReadOnlyList<AofFile> Files { get; init; }

    /// <summary>The base, or null.</summary>
    public AofFile? Base => Last(AofFileType.Base);

    /// <summary>The increment that is written to, or null.</summary>
    public AofFile? LastIncrement => Last(AofFileType.Increment);

    /// <summary>The files to load, in order.</summary>
    public AofFile[] ToLoad => [.. Files.Where(static file => file.Type != AofFileType.History)];

    /// <summary>
    /// Reads the text of a manifest. Null if it is not valid: then <paramref name="fault"/> says why, and <paramref name="line"/> where.
    /// </summary>
    public static AofManifest? Parse(string text, out string fault, out (int Number, string Text) line)
    {
        var files = new List<AofFile>();
        line = (0, "");
        fault = "Found an empty AOF manifest";
        foreach (string each in text.Length == 0 ? [] : text.TrimEnd('\n').Split('\n'))
        {
            line = (line.Number + 1, each);
            if (each.StartsWith('#')) continue;
            fault = Add(each, files);
            if (fault.Length > 0) return null;
        }

        if (files.Count == 0) return null;
        return new AofManifest { Files = [.. files.OrderBy(static file => file.Type)] };
    }

    /// <summary>The text of the manifest.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (AofFile file in Files)
        {
            text.Append(CultureInfo.InvariantCulture, $"file {NameOf(file)} seq {file.Sequence} type {Letter(file.Type)}");
            text.Append(file.KeptIn is null ? "\n" : $" kept {file.KeptIn}\n");
        }

        return text.ToString();
    }

    /// <summary>This manifest with another increment.</summary>
    public AofManifest WithIncrement(AofFile increment) => new() { Files = [.. Files, increment] };

    /// <summary>
    /// The manifest after a rewrite: <paramref name="fresh"/> replaces the base and all increments before the given one, or all if none is
    /// given. They become history, which is moved into <paramref name="keptIn"/> if that is given.
    /// </summary>
    public AofManifest WithBase(AofFile fresh, AofFile? firstIncrement, string? keptIn = null)
    {
        bool IsNeeded(AofFile file) =>
            file.Type == AofFileType.Increment && firstIncrement is not null && file.Sequence > firstIncrement.Sequence;
        bool IsReplaced(AofFile file) => file.Type != AofFileType.History && !IsNeeded(file) && file != firstIncrement;
        IEnumerable<AofFile> replaced =
            Files.Where(IsReplaced).Reverse().Select(file => file with { Type = AofFileType.History, KeptIn = keptIn });
        AofFile[] increments = firstIncrement is null ? [] : [firstIncrement, .. Files.Where(IsNeeded)];
        return new AofManifest { Files = [fresh, .. replaced, .. History, .. increments] };
    }

    /// <summary>The files that are not needed any more, the latest first.</summary>
    public IEnumerable<AofFile> History => Files.Where(static file => file.Type == AofFileType.History);

    /// <summary>
    /// The increments among the files of the directory that come after all that this manifest names: it may have lost its last lines.
    /// </summary>
    public string[] LaterIncrements(string appendFileName, IEnumerable<string> names)
    {
        const string Suffix = ".incr.aof";
        string prefix = appendFileName + ".";
        long last = Files.Where(static file => file.Type != AofFileType.Base).Max(static file => (long?)file.Sequence) ?? 0;
        bool IsLater(string name) => name.Length > prefix.Length + Suffix.Length && name.StartsWith(prefix, StringComparison.Ordinal)
            && name.EndsWith(Suffix, StringComparison.Ordinal) && !Files.Any(file => file.Name == name)
            && long.TryParse(name[prefix.Length..^Suffix.Length], NumberStyles.None, CultureInfo.InvariantCulture, out long sequence)
            && sequence > last;
        return [.. names.Where(IsLater)];
    }

    /// <summary>This manifest without some of its files.</summary>
    public AofManifest Without(AofFile[] files) => new() { Files = [.. Files.Except(files)] };

    private static string Add(string line, List<AofFile> files)
    {
        const string Invalid = "Invalid AOF manifest file format";
        if (line.Length > MaxLineLength) return "The AOF manifest file contains too long line";
        if (ConfigTokens.Split(line) is not { Length: >= 6 } parts || parts.Length % 2 != 0) return Invalid;
        string? name = null;
        string? type = null;
        string? keptIn = null;
        long sequence = 0;
        for (int i = 0; i < parts.Length; i += 2)
        {
            // Newer servers add other pairs.
            if (Is(parts[i], "file")) name = parts[i + 1];
            else if (Is(parts[i], "seq")) _ = long.TryParse(parts[i + 1], NumberStyles.None, CultureInfo.InvariantCulture, out sequence);
            else if (Is(parts[i], "type")) type = parts[i + 1];
            else if (Is(parts[i], "kept")) keptIn = parts[i + 1];
        }

        if (string.IsNullOrEmpty(name) || sequence <= 0 || string.IsNullOrEmpty(type)) return Invalid;
        if (keptIn is not null && !keptIn.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-')) return Invalid;
        if (name.Contains('/', StringComparison.Ordinal)) return "File can't be a path, just a filename";
        AofFileType? kind = type[0] switch
        {
            'b' => AofFileType.Base,
            'i' => AofFileType.Increment,
            'h' => AofFileType.History,
            _ => null,
        };
        if (kind is null) return "Unknown AOF file type";
        if (kind == AofFileType.Base && files.Exists(static file => file.Type == AofFileType.Base))
            return "Found duplicate base file information";
        if (kind == AofFileType.Increment && files.Exists(file => file.Type == AofFileType.Increment && file.Sequence >= sequence))
            return "Found a non-monotonic sequence number";
        files.Add(new AofFile(name, sequence, kind.Value) { KeptIn = keptIn });
        return "";
    }

    private AofFile? Last(AofFileType type) => Files.LastOrDefault(file => file.Type == type);

    private static string NameOf(AofFile file) =>
        file.Name.Contains('\\', StringComparison.Ordinal) ? ConfigTokens.Quote(file.Name) : ConfigTokens.QuoteIfNeeded(file.Name);

    private static bool Is(string word, string key) => word.Equals(key, StringComparison.OrdinalIgnoreCase);

    private static char Letter(AofFileType type) => type switch
    {
        AofFileType.Base => 'b',
        AofFileType.Increment => 'i',
        _ => 'h',
    };
}
