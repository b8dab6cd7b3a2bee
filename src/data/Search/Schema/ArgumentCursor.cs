using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>
/// Reads the arguments of a command. The first error is kept and ends the arguments, so a parser checks once, at its end.
/// </summary>
internal sealed class ArgumentCursor(IReadOnlyList<byte[]> arguments, int at = 0)
{
    public int At = at;

    public IReadOnlyList<byte[]> Arguments => arguments;

    public string? Error { get; private set; }

    public bool HasMore => Error is null && At < arguments.Count;

    /// <summary>Text of a client, cut and on one line, for an error reply.</summary>
    public static string Shown(ReadOnlySpan<byte> text) =>
        Encoding.UTF8.GetString(text[..Math.Min(text.Length, 128)]).Replace('\r', ' ').Replace('\n', ' ');

    public static string Shown(string text) => Shown(LosslessUtf8.GetBytes(text));

    public void Fail(string? error) => Error ??= error;

    public bool Sees(string word, int ahead = 0) =>
        Error is null && At + ahead < arguments.Count && Ascii.EqualsIgnoreCase(arguments[At + ahead], word);

    public bool Accept(string word)
    {
        if (!Sees(word)) return false;
        At++;
        return true;
    }

    public byte[] Bytes(string option)
    {
        if (HasMore) return arguments[At++];
        Fail($"Bad arguments for {option}: Expected an argument, but none provided");
        return [];
    }

    public string Text(string option) => LosslessUtf8.GetString(Bytes(option));

    public long Integer(string option, long min, long max, string? error = null)
    {
        if (!NumberText.TryInt64(Bytes(option), out long value)) Fail(error ?? NotConverted(option));
        else if (value < min || value > max)
            Fail(error ?? $"Bad arguments for {option}: Value is outside acceptable bounds ({min} to {max})");
        return Error is null ? value : min;
    }

    public double Real(string option)
    {
        if (!FloatText.TryParse(Bytes(option), out double value) || !double.IsFinite(value)) Fail(NotConverted(option));
        return value;
    }

    /// <summary>A count, and that many arguments.</summary>
    public List<byte[]> Counted(string option, int max)
    {
        var items = new List<byte[]>();
        for (long left = Integer(option, 0, max); left > 0 && Error is null; left--) items.Add(Bytes(option));
        return items;
    }

    public List<string> CountedTexts(string option) =>
        Counted(option, SearchLimits.ListItems).ConvertAll(item => LosslessUtf8.GetString(item));

    private static string NotConverted(string option) => $"Bad arguments for {option}: Could not convert argument to expected type";
}
