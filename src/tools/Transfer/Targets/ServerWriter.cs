using System;
using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>
/// Any server or cluster as the target of a transfer. RESTORE needs the length of a payload first, so one that comes in parts is gathered
/// in a temporary file.
/// </summary>
internal sealed class ServerWriter(TargetServer server, bool replaces) : ITransferTarget, IDisposable
{
    private readonly ValueConverter _converter = new(server.Software.RdbVersion);
    private readonly ArrayBufferWriter<byte> _part = new();
    private readonly Spool _parts = new();
    private ulong _crc;

    /// <summary>The definitions that the server has not taken, each with its error. They keep no others from being created.</summary>
    public List<string> RefusedDefinitions { get; } = [];

    public void Put(SplitKey key, PayloadPart part)
    {
        ReadOnlySpan<byte> bytes = Convert(part);
        if (!part.IsWhole) _parts.Write(bytes);
        if (!part.IsLast) return;
        TargetPrimary owner = server.OwnerOf(key.Name);
        owner.Begin("RESTORE"u8, new SourceKey(key.Database, key.Name), otherArguments: replaces ? 4 : 3);
        owner.AddArgument(SourceCommand.Word($"{key.DeadlineMs}"));
        if (part.IsWhole) owner.AddArgument(bytes);
        else owner.AddArgument(_parts);
        owner.AddArgument("ABSTTL"u8);
        if (replaces) owner.AddArgument("REPLACE"u8);
    }

    /// <summary>Replaces a library of the same name, so the caller looks for such first.</summary>
    public void AddLibrary(byte[] code)
    {
        foreach (TargetPrimary primary in server.Primaries)
        {
            if (primary.Call("FUNCTION LOAD REPLACE", code) is { IsError: true } error)
                throw new ImportException($"{primary.Address} refuses a library of functions: {error.Text.TrimEnd('.')}.");
        }
    }

    // The module of search passes a definition on to the other shards.
    public void AddDefinition(byte[][] command)
    {
        Flush();
        TargetPrimary first = server.Primaries[0];
        if (!first.TrySelect(0)) throw new ImportException($"{first.Address} refuses SELECT.");
        if (first.Call(command) is { IsError: true } error)
            RefusedDefinitions.Add($"{string.Join(' ', command.Select(static argument => QuotedText.Quote(argument)))}: {error.Text}");
    }

    public void Flush() => server.Flush();

    public void Dispose()
    {
        _converter.Dispose();
        _parts.Dispose();
    }

    // A server refuses a footer with a newer version than its own, whatever the value is.
    private ReadOnlySpan<byte> Convert(PayloadPart part)
    {
        _part.ResetWrittenCount();
        _part.Write(_converter.Convert(part.WithoutFooter, part.RdbVersion, part.IsFirst));
        _crc = Crc64.Continue(part.IsFirst ? 0 : _crc, _part.WrittenSpan);
        if (!part.IsLast) return _part.WrittenSpan;
        Span<byte> footer = _part.GetSpan(ValueParts.FooterBytes);
        BinaryPrimitives.WriteUInt16LittleEndian(footer, (ushort)server.Software.RdbVersion);
        BinaryPrimitives.WriteUInt64LittleEndian(footer[sizeof(ushort)..], Crc64.Continue(_crc, footer[..sizeof(ushort)]));
        _part.Advance(ValueParts.FooterBytes);
        return _part.WrittenSpan;
    }
}
