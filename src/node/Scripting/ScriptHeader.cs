using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// The first line of a script or library, if it begins with <c>#!</c>:
/// <code>
///   #!lua flags=no-writes,allow-stale        a script
///   #!lua name=mylib                         a library
/// </code>
/// </summary>
internal readonly ref struct ScriptHeader
{
    private ScriptHeader(int length, string engine, string[] options)
    {
        Length = length;
        Engine = engine;
        Options = options;
    }

    /// <summary>Bytes of the line without its line feed. The compiler gets the rest, so that line numbers stay right.</summary>
    public int Length { get; }

    /// <summary>What follows <c>#!</c>: the language.</summary>
    public string Engine { get; }

    /// <summary>The other parts of the line.</summary>
    public string[] Options { get; }

    public static bool IsPresent(ReadOnlySpan<byte> source) => source.StartsWith("#!"u8);

    /// <summary>Reads the line; false if it has no end. The engine is null if the line cannot be split into parts.</summary>
    public static bool TryRead(ReadOnlySpan<byte> source, out ScriptHeader header)
    {
        header = default;
        int end = source.IndexOf((byte)'\n');
        if (end < 0) return false;
        var parts = new List<string>();
        byte[] part = new byte[end];
        var line = new QuotedArguments(source[..end]);
        while (line.Next(part, out int length)) parts.Add(Encoding.Latin1.GetString(part.AsSpan(0, length)));
        header = line.Unbalanced || parts.Count == 0
            ? new ScriptHeader(end, null!, [])
            : new ScriptHeader(end, parts[0][2..], parts.GetRange(1, parts.Count - 1).ToArray());
        return true;
    }

    /// <summary>
    /// The flags of a script for EVAL, and how many bytes of it the compiler must not see; or the error that clients get.
    /// </summary>
    public static string? ReadFlags(ReadOnlySpan<byte> source, out ScriptFlags flags, out int length)
    {
        flags = ScriptFlags.Undeclared;
        length = 0;
        if (!IsPresent(source)) return null;
        if (!TryRead(source, out ScriptHeader header)) return "ERR Invalid script shebang";
        if (header.Engine is null) return "ERR Invalid engine in script shebang";
        if (header.Engine != "lua") return $"ERR Unexpected engine in script shebang: #!{header.Engine}";
        flags = ScriptFlags.None;
        length = header.Length;
        foreach (string option in header.Options)
        {
            if (!option.StartsWith("flags=", StringComparison.Ordinal)) return $"ERR Unknown lua shebang option: {option}";
            if (option.Length == "flags=".Length) continue;
            foreach (string name in option["flags=".Length..].Split(','))
            {
                ScriptFlags flag = ScriptFlagNames.Find(name, StringComparison.Ordinal);
                if (flag == ScriptFlags.None) return $"ERR Unexpected flag in script shebang: {name}";
                flags |= flag;
            }
        }

        return null;
    }
}
