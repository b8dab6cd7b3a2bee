using System;
using System.Linq;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Wire.Resp;

namespace Hexad.Backup;

internal static class KeyCommands
{
    /// <summary>A command with this key as its first argument.</summary>
    public static SourceCommand Command(this SourceKey key, string name, params byte[][] rest) =>
        new(key.Database, [SourceCommand.Word(name), key.Name, .. rest]);
}

/// <summary>The replies to DUMP and PEXPIRETIME for a key.</summary>
internal sealed record DumpedValue(Reply Payload, Reply Deadline)
{
    public static SourceCommand[] Questions(SourceKey key) => [key.Command("DUMP"), key.Command("PEXPIRETIME")];

    /// <summary>The write that gives a key this value.</summary>
    public SourceCommand WriteTo(SourceKey key) => Payload.IsNull ? key.Command("UNLINK") : key.Command("RESTORE",
        [SourceCommand.Word($"{Math.Max(0, Deadline.Integer)}"), Payload.Bytes, .. SourceCommand.Words("ABSTTL REPLACE")]);
}

/// <summary>A command, with the database in which it runs.</summary>
internal sealed record SourceCommand(int Database, byte[][] Arguments)
{
    public string Name => Keyword(0);

    public static byte[] Word(string text) => Encoding.ASCII.GetBytes(text);

    public static byte[][] Words(string text) => Array.ConvertAll(text.Split(' '), Word);

    /// <summary>An argument in upper case.</summary>
    public string Keyword(int index) => Encoding.Latin1.GetString(Arguments[index]).ToUpperInvariant();

    public SourceKey KeyAt(int index) => new(Database, Arguments[index]);

    public ImportCommand Encode()
    {
        const int Framing = ReplyWriter.MaxBulkHeaderBytes + 2;
        byte[] bytes = new byte[Framing + Arguments.Sum(static argument => Framing + argument.Length)];
        int length = ReplyWriter.BulkHeader(bytes, Arguments.Length);
        bytes[0] = (byte)'*';
        foreach (byte[] argument in Arguments)
        {
            length += ReplyWriter.BulkHeader(bytes.AsSpan(length), argument.Length);
            argument.CopyTo(bytes, length);
            "\r\n"u8.CopyTo(bytes.AsSpan(length + argument.Length));
            length += argument.Length + 2;
        }

        return new ImportCommand(Database, bytes.AsMemory(0, length));
    }
}
