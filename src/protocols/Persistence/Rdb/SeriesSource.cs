using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Persistence.Rdb;

/// <summary>The key that a saved time series names as the source of its compaction rule. See <see cref="SeriesReader"/>.</summary>
public static class SeriesSource
{
    private const int FirstVersionWithPolicy = 3, ItemsBeforePolicy = 7;
    private static readonly ModuleId Series = ModuleId.Of("TSDB-TYPE", SeriesReader.NewestVersion);

    /// <summary>Reads the beginning of a payload of any type. False if that is a series, and ends too early to tell.</summary>
    public static bool TryRead(ReadOnlySpan<byte> payload, out byte[]? source)
    {
        source = null;
        var cursor = new RdbCursor(payload);
        if (cursor.Byte() != RdbType.Module2) return true;
        var module = new ModuleId(cursor.Unsigned());
        if (!module.HasNameOf(Series)) return true;

        using var scratch = new GrowableBuffer();
        int skipped = ItemsBeforePolicy + (module.Version >= FirstVersionWithPolicy ? 1 : 0);
        for (int i = 0; i < skipped; i++)
        {
            var tag = (ModuleTag)cursor.Length();
            if (tag == ModuleTag.String) cursor.String(scratch);
            else if (tag == ModuleTag.Double) cursor.Int64();
            else cursor.Unsigned();
        }

        bool hasSource = (ModuleTag)cursor.Length() == ModuleTag.Unsigned && cursor.Unsigned() != 0;
        if (hasSource && (ModuleTag)cursor.Length() == ModuleTag.String) source = cursor.String(scratch).ToArray();
        return cursor.State != CursorState.Short;
    }
}
