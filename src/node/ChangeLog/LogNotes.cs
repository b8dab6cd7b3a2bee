// What the log of changes adds to a shard's stream and to its append-only file. Every server passes over it.
//
//   stream                 file
//   PING changes=MARK      #CHANGES:MARK           a LogMark, between two units
//   PING part=STAMP        the same                the rest of the unit is a part of a transaction, with this stamp
//   PING expired=STAMP     the same                the next command removes what has expired; with 0, under the stamp of the mark
//   PING evicted=STAMP     the same                or what is evicted
//   PING linked=KEY        the same                the next write in the slot of this key changes it without naming it
//   PING key-groups=LIST   the same                a GroupBarrier, which readers get as a change of slot 0
//                          #CHANGES-NEXT:TOKEN     ends a file that the one with this token continues
//                          #CHANGES-FILE:TOKEN     begins a file, and is followed by the last mark with the state
//                          #CHANGES-SUM:BLOCK      the offset, length and checksum of an earlier Block of this file
using System;
using System.Buffers;
using System.Buffers.Text;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Replication;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>Why a write has happened, if no plain command of a client has asked for it.</summary>
internal enum Label
{
    None,
    Part,
    Expired,
    Evicted,
}

internal static class LogNotes
{
    private const string MarkArgument = "changes=", MarkLine = "#CHANGES:", NextLine = "#CHANGES-NEXT:", FileLine = "#CHANGES-FILE:";

    private static ReadOnlySpan<byte> Linked => "linked="u8;

    public static byte[] Unit(string mark) =>
        [.. TermMarker.Command, .. Encoding.ASCII.GetBytes($"{MarkArgument.Length + mark.Length}\r\n{MarkArgument}{mark}\r\n")];

    public static byte[] Line(string mark) => Encoding.ASCII.GetBytes($"{MarkLine}{mark}\r\n");

    public static byte[] EndOfFile(string token) => Encoding.ASCII.GetBytes($"{NextLine}{token}\r\n");

    public static byte[] StartOfFile(string token) => Encoding.ASCII.GetBytes($"{FileLine}{token}\r\n");

    /// <summary>The text of the mark in a PING of the stream, or null.</summary>
    public static string? TextOfUnit(ReadOnlySpan<byte> unit) =>
        Rest(unit[(TermMarker.Command.Length + unit[TermMarker.Command.Length..].IndexOf((byte)'\n') + 1)..], MarkArgument);

    public static LogMark? MarkOfLine(ReadOnlySpan<byte> line) => Rest(line, MarkLine) is { } text ? LogMark.Parse(text) : null;

    public static string? TokenOfEnd(ReadOnlySpan<byte> line) => Rest(line, NextLine);

    public static string? TokenOfStart(ReadOnlySpan<byte> line) => Rest(line, FileLine);

    public static void Propagate(Propagation propagation, int database, Label label, long stamp)
    {
        Span<byte> argument = stackalloc byte[32];
        ReadOnlySpan<byte> name = NameOf(label);
        name.CopyTo(argument);
        Utf8Formatter.TryFormat(stamp, argument[name.Length..], out int digits);
        propagation.Also(database, 2, PropagationTarget.Always);
        propagation.Add("PING"u8);
        propagation.Add(argument[..(name.Length + digits)]);
    }

    public static void PropagateLinkedKey(Propagation propagation, int database, ReadOnlySpan<byte> key)
    {
        byte[] argument = ArrayPool<byte>.Shared.Rent(Linked.Length + key.Length);
        Linked.CopyTo(argument);
        key.CopyTo(argument.AsSpan(Linked.Length));
        propagation.Also(database, 2);
        propagation.Add("PING"u8);
        propagation.Add(argument.AsSpan(0, Linked.Length + key.Length));
        ArrayPool<byte>.Shared.Return(argument);
    }

    public static bool IsLinkedKey(in Arguments call, out ReadOnlySpan<byte> key)
    {
        bool isLinked = call.Count == 2 && call[0].SequenceEqual("PING"u8) && call[1].StartsWith(Linked);
        key = isLinked ? call[1][Linked.Length..] : [];
        return isLinked;
    }

    public static bool IsBarrier(in Arguments call) =>
        call.Count == 2 && call[0].SequenceEqual("PING"u8) && call[1].StartsWith(GroupBarrier.Prefix);

    public static Label LabelOf(in Arguments call, out long stamp)
    {
        stamp = 0;
        if (call.Count != 2 || !call[0].SequenceEqual("PING"u8)) return Label.None;
        for (Label label = Label.Part; label <= Label.Evicted; label++)
            if (call[1].StartsWith(NameOf(label)) && NumberText.TryInt64(call[1][NameOf(label).Length..], out stamp)) return label;
        return Label.None;
    }

    /// <summary>
    /// Whether a propagated command is a change. So is a read that stores something, as PFCOUNT does. Records of transactions and notes of
    /// slot moves are none.
    /// </summary>
    public static bool IsChange(CommandRow? row) =>
        row is not null && (row.Flags & (Flags.Write | Flags.ReadOnly)) != 0 && row.Group != Group.Cluster
        && (row.Flags & (Flags.Write | Flags.MayReplicate)) != 0;

    private static ReadOnlySpan<byte> NameOf(Label label) =>
        label == Label.Part ? "part="u8 : label == Label.Expired ? "expired="u8 : "evicted="u8;

    private static string? Rest(ReadOnlySpan<byte> line, string prefix) =>
        line.Length >= prefix.Length && Ascii.Equals(line[..prefix.Length], prefix)
            ? Encoding.ASCII.GetString(line[prefix.Length..].TrimEnd("\r\n"u8))
            : null;
}
