using System;
using System.Runtime.CompilerServices;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>What the commands of time series share. Their bodies return an error, or null when they have replied.</summary>
internal static class SeriesCalls
{
    public const Flags Reads = Flags.ReadOnly | Flags.Module, Removes = Flags.Write | Flags.Module, Writes = Removes | Flags.DenyOom;
    public const KeyFlags Shown = KeyFlags.ReadOnly | KeyFlags.Access, Updated = KeyFlags.ReadWrite | KeyFlags.Update;
    public const string Since = "8.0.0";

    public static SeriesStore StoreOf(Database db) => (SeriesStore)db.Collections.Of(ObjectType.TimeSeries);

    // These two take a reference: a copy of an entry that has just been returned stalls the processor.
    public static bool IsSeries(in EntryRef entry) => entry.Found && entry.Type == ObjectType.TimeSeries;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static TimeSeries SeriesOf(in EntryRef entry) => new(entry.Root);

    /// <summary>The error if an entry is no series, or null.</summary>
    public static string? Check(EntryRef entry) => IsSeries(entry) ? null : entry.Found ? SeriesErrors.WrongType : SeriesErrors.NoKey;

    /// <summary>The node's reader for short reads, opened for a series.</summary>
    public static SampleReader ReaderOf(in CommandContext call, TimeSeries series) => SeriesWork.Of(call.Services).Reader.Open(series);

    public static void End(in CommandContext call, string? error)
    {
        if (error is not null) call.Reply.Error(error);
    }

    public static string? Ok(in CommandContext call)
    {
        call.Reply.Ok();
        return null;
    }

    /// <summary>Creates a series under a key that does not exist.</summary>
    public static void Store(in CommandContext call, ReadOnlySpan<byte> key, in SeriesSettings settings, ReadOnlySpan<byte> labels)
    {
        CollectionEdit edit = call.Db.Build(ObjectType.TimeSeries);
        edit.Become(ObjectEncoding.Native, StoreOf(call.Db).Create(settings));
        StoreOf(call.Db).SetLabels(new TimeSeries(edit.Root), labels);
        SeriesDefinition.Propagate(call, key, SeriesOf(edit.Store(key)));
        call.Created(key, call.Db);
    }
}
