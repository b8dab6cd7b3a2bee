using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>What the commands of filters and sketches share.</summary>
internal static class SketchCalls
{
    public const string Since = "8.0.0";
    public const Flags Reads = Flags.ReadOnly | Flags.Module;
    public const Flags Writes = Flags.Write | Flags.DenyOom | Flags.Module;
    public const KeyFlags Read = KeyFlags.ReadOnly | KeyFlags.Access;
    public const KeyFlags Updated = KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update;
    public const KeyFlags Inserted = KeyFlags.ReadWrite | KeyFlags.Insert;

    /// <summary>The structure of a type.</summary>
    public static T Structure<T>(in CommandContext call, ObjectType type) where T : SketchTables => (T)call.Db.Collections.Of(type);

    /// <summary>Whether the call comes from a primary or the log, so that this node's options must not refuse it.</summary>
    public static bool IsRepeated(in CommandContext call) => call.Db.Expired == ExpiredKeys.Ignore;

    /// <summary>The size up to which a call may make or grow a value: a larger one could never be within maxmemory.</summary>
    public static long MaxBytesOf(in CommandContext call) =>
        call.Services.Options.MaxMemoryBytes is var limit and > 0 && (!IsRepeated(call) || call.Db.IsImport)
            ? (long)Math.Min(limit, (ulong)SketchTables.MaxBytes)
            : SketchTables.MaxBytes;

    /// <summary>Whether a call may make a value of this size, which is 0 beyond the limit of the type.</summary>
    public static bool HasRoomFor(in CommandContext call, long bytes) => bytes > 0 && bytes <= MaxBytesOf(call);

    /// <summary>Checks that a key exists and has a type. Replies with an error and returns false if not.</summary>
    public static bool Exists(in CommandContext call, EntryRef entry, ObjectType type, ReadOnlySpan<byte> missing) =>
        entry.Found ? call.Holds(entry, type) : Refuse(call, missing);

    /// <summary>Replies with an error and returns false.</summary>
    public static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }

    /// <summary>
    /// Replies with the error for an item of a write that is propagated all the same. A replica comes to the same result, and has not
    /// failed: an error would make it copy all data.
    /// </summary>
    public static void RefuseItem(in CommandContext call, ReadOnlySpan<byte> error)
    {
        if (IsRepeated(call) && !call.Db.IsImport) call.Reply.Null();
        else call.Reply.Error(error);
    }

    /// <summary>Replies that the number of arguments is wrong and returns false.</summary>
    public static bool RefuseArity(in CommandContext call)
    {
        call.Reply.Error(ErrorReplies.WrongArity(call.Row.Name));
        return false;
    }

    /// <summary>Reads an integer within a range. Replies with the error and returns false if the argument is none.</summary>
    public static bool TryWhole(in CommandContext call, int index, long min, long max, ReadOnlySpan<byte> error, out long value) =>
        (NumberText.TryInt64(call[index], out value) && value >= min && value <= max) || Refuse(call, error);

    /// <summary>Reads a double. Replies with the error and returns false if the argument is none.</summary>
    public static bool TryReal(in CommandContext call, int index, ReadOnlySpan<byte> error, out double value) =>
        FloatText.TryParse(call[index], out value) || Refuse(call, error);

    /// <summary>The index of a keyword from an argument on, or -1.</summary>
    // As Redis, which skips what it does not know: a replica must accept what such a primary has accepted.
    public static int IndexOf(in CommandContext call, ReadOnlySpan<byte> keyword, int from)
    {
        for (int i = from; i < call.Count; i++)
        {
            if (call.IsKeyword(i, keyword)) return i;
        }

        return -1;
    }

    /// <summary>A letter of an argument in lower case, or 0. Redis knows the options of INSERT by their first letters.</summary>
    public static char LetterOf(in CommandContext call, int index, int at) =>
        at < call[index].Length ? (char)(call[index][at] | 0x20) : '\0';

    /// <summary>Ends a write to the value of the first key. Its event has the name of the command.</summary>
    public static void Finish(scoped in CommandContext call, ref CollectionEdit edit, ref EntryRef entry, long changes = 1) =>
        CollectionWrites.Finish(call, ref edit, ref entry, call[1], isEmpty: false, EventClass.Module, call.Row.Name, changes);

    /// <summary>Writes a pair of a map.</summary>
    public static void Field(in CommandContext call, ReadOnlySpan<byte> name, long value)
    {
        call.Reply.Simple(name);
        call.Reply.Integer(value);
    }
}
