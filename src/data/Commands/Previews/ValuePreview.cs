using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Fills a page with the part of a value that begins at a position. Any numbers are a valid position; none is the start.</summary>
internal delegate void PageFiller(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from);

/// <summary>
/// How the values of one type are shown. A preview changes nothing: it counts no hit, keeps the access time, and removes nothing that has
/// expired.
/// </summary>
public sealed class ValuePreview
{
    private readonly PageFiller _fill;

    internal ValuePreview(string title, string? unit, PageFiller fill, params string[] commands) =>
        (Title, Unit, _fill, Commands) = (title, unit, fill, commands);

    /// <summary>The name of the type for people.</summary>
    public string Title { get; }

    /// <summary>What <see cref="DataType.SizeOf"/> counts; null if that number means nothing to people.</summary>
    public string? Unit { get; }

    /// <summary>The commands that reveal what the preview shows. A user needs all of them for the key.</summary>
    public IReadOnlyList<string> Commands { get; }

    /// <summary>The page that begins at the <see cref="ValuePage.Next"/> of the one before.</summary>
    public ValuePage Read(Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        var page = new ValuePage();
        _fill(page, db, entry, from);
        return page;
    }

    /// <summary>One number of a position.</summary>
    internal static ulong At(ReadOnlySpan<ulong> from, int index = 0) => index < from.Length ? from[index] : 0;

    /// <summary>The first number of a position as an index, which is at most <paramref name="count"/>.</summary>
    internal static long IndexIn(ReadOnlySpan<ulong> from, long count) => (long)Math.Min(At(from), (ulong)count);
}
