using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The first bytes of an element, and the length of all of it.</summary>
public readonly record struct PreviewCell(byte[] Head, long Length);

/// <summary>The values of a time series from a timestamp up to that of the next point. All are finite.</summary>
public readonly record struct ChartPoint(long Time, double Least, double Mean, double Greatest);

/// <summary>
/// A part of a value, for display: a table, or a piece of text. Its size and the time to fill it do not depend on the size of the value:
/// long elements are cut, and whoever fills it stops when it <see cref="IsFull"/>.
/// </summary>
public sealed class ValuePage
{
    /// <summary>An element is cut after this many bytes.</summary>
    public const int MaxCellBytes = 4096;

    /// <summary>The most bytes of text on a page.</summary>
    public const int MaxTextBytes = 16 * 1024;

    private const int MaxRows = 100;
    private const int MaxBytes = 32 * 1024;
    private const int SkippedBytes = 16;

    private readonly List<PreviewCell> _cells = [];
    private long _spentBytes;

    /// <summary>Properties of the whole value.</summary>
    public List<(string Name, string Value)> Facts { get; } = [];

    /// <summary>The points of a chart; none for most types.</summary>
    public List<ChartPoint> Chart { get; } = [];

    /// <summary>The titles of the columns; none if there is no table.</summary>
    public IReadOnlyList<string> Columns { get; internal set; } = [];

    /// <summary>The cells, row after row.</summary>
    public IReadOnlyList<PreviewCell> Cells => _cells;

    /// <summary>The bytes of a string or of a small document; null for a table.</summary>
    public byte[]? Text { get; internal set; }

    /// <summary>Where the next page begins; null on the last one.</summary>
    public IReadOnlyList<ulong>? Next { get; internal set; }

    internal bool IsFull => _cells.Count >= MaxRows * Columns.Count || _spentBytes >= MaxBytes;

    internal void Fact<T>(string name, T value) where T : IFormattable =>
        Facts.Add((name, value.ToString(null, CultureInfo.InvariantCulture)));

    internal void Add(ReadOnlySpan<byte> element)
    {
        byte[] head = element[..Math.Min(element.Length, MaxCellBytes)].ToArray();
        _cells.Add(new PreviewCell(head, element.Length));
        Spend(head.Length);
    }

    internal void Add(ListpackElement element) => Add(element.WriteText(stackalloc byte[DecimalText.MaxBytes]));

    internal void Add(string text) => Add(Encoding.UTF8.GetBytes(text));

    internal void AddNumber<T>(T number) where T : IFormattable => Add(number.ToString(null, CultureInfo.InvariantCulture));

    /// <summary>Adds a score as the commands reply it.</summary>
    internal void AddScore(double score)
    {
        Span<byte> text = stackalloc byte[32];
        Add(text[..NumberText.Double(score, text)]);
    }

    /// <summary>Counts work that adds no cell, in bytes that were read.</summary>
    internal void Spend(long bytes = SkippedBytes) => _spentBytes += bytes;
}
