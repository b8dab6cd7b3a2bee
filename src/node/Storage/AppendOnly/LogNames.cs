// If rename-command gave a command the name of another, releases up to 0.8.0 wrote both with their configured names (CommandNames). An
// annotation says what these mean until the next one, so the file loads with any configuration. Configured names are hexadecimal:
//
//     #NAMES:unlink=44456C …
//
// This release writes only the empty annotation, which its bases imply. In the files of other servers, the present configuration decides.
using System;
using System.Buffers;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Persistence.Aof;
using Hexad.Serving;

namespace Hexad.Storage;

/// <summary>Follows the names of commands through one pass over an append-only file.</summary>
internal sealed class LogNames(NodeState node)
{
    public static ReadOnlySpan<byte> EmptyNote => "#NAMES:\r\n"u8;

    /// <summary>Those of the commands that are being read; null if the file does not name them.</summary>
    public (CommandRow Row, byte[] Name)[]? Present { get; set; }

    private static ReadOnlySpan<byte> Prefix => EmptyNote[..^2];

    /// <summary>Commands of a file are about to be applied. Every server writes a base with original names.</summary>
    public void Enter(AofFile file) => node.Names.Noted = file.Name.EndsWith(".base.aof", StringComparison.Ordinal) ? [] : Present;

    public void Leave() => node.Names.Noted = null;

    /// <summary>Takes an annotation of any kind.</summary>
    public void Read(ReadOnlySpan<byte> note)
    {
        if (note.StartsWith(Prefix)) node.Names.Noted = Present = Parse(Encoding.Latin1.GetString(note[Prefix.Length..]).TrimEnd());
    }

    private (CommandRow, byte[])[]? Parse(string text)
    {
        List<(CommandRow, byte[])> names = [];
        foreach (string pair in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (pair.Split('=') is not [string command, string hex] || node.Commands.Find(Encoding.Latin1.GetBytes(command)) is not { } row)
                return null;
            byte[] name = new byte[hex.Length / 2];
            if (Convert.FromHexString(hex, name, out _, out _) != OperationStatus.Done) return null;
            names.Add((row, name));
        }

        return [.. names];
    }
}
