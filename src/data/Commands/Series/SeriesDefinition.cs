using System;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The options and labels of a series, as arguments of commands.</summary>
internal static class SeriesDefinition
{
    public const string Policies = "policy:(BLOCK | FIRST | LAST | MIN | MAX | SUM)";
    public const string EncodingSyntax = "[ENCODING encoding:(COMPRESSED | UNCOMPRESSED)] ";
    public const string Syntax = "[RETENTION retention:integer] [CHUNK_SIZE size:integer] [DUPLICATE_POLICY " + Policies + "] "
        + "[IGNORE ignore:{max-time-diff:integer max-value-diff:double}] [LABELS labels:{label value}+]";

    private static readonly string[] PolicyNames = ["", "block", "last", "first", "min", "max", "sum"];

    public static byte[] NameOf(DuplicatePolicy policy) => Encoding.ASCII.GetBytes(PolicyNames[(int)policy]);

    public static SeriesSettings DefaultsOf(NodeOptions options) => new(
        options.SeriesRetentionMs, options.SeriesIgnoredMs, options.SeriesIgnoredChange.Value, options.SeriesChunkBytes / 8 * 8,
        PolicyOf(options), IsPlain: false);

    public static DuplicatePolicy PolicyOf(NodeOptions options) => DuplicatePolicy.Block + (byte)options.SeriesDuplicates;

    /// <summary>Replaces the settings that the arguments have, and fills in their labels. Returns the error, or null.</summary>
    public static string? Read(in SeriesArguments args, ref SeriesSettings settings, ElementBuffer labels)
    {
        if (ReadLabels(args, labels) is { } badLabels) return badLabels;
        (long retention, long ignoredTime, double ignoredChange, _, DuplicatePolicy policy, _) = settings;
        long chunkBytes = settings.ChunkBytes;
        if (args.Has("RETENTION"u8, out int at) && !args.TryLong(at + 1, out retention)) return SeriesErrors.Unreadable("RETENTION");
        if (retention < 0) return SeriesErrors.NegativeRetention;
        if (args.Has("CHUNK_SIZE"u8, out at))
        {
            if (!args.TryLong(at + 1, out chunkBytes)) return SeriesErrors.Unreadable("CHUNK_SIZE");
            if (chunkBytes is < NodeOptions.MinSeriesChunkBytes or > NodeOptions.MaxSeriesChunkBytes || chunkBytes % 8 != 0)
                return SeriesErrors.BadChunkSize;
        }

        bool hasEncoding = args.Has("ENCODING"u8, out at);
        bool isPlain = hasEncoding ? args.Is(at + 1, "UNCOMPRESSED"u8) : args.Has("UNCOMPRESSED"u8);
        if (hasEncoding && !isPlain && !args.Is(at + 1, "COMPRESSED"u8))
            return at + 1 == args.End ? args.WrongArity : SeriesErrors.UnknownParameter("ENCODING");
        if (ReadPolicy(args, "DUPLICATE_POLICY"u8, ref policy) is { } badPolicy) return badPolicy;
        if (args.Has("IGNORE"u8, out at))
        {
            if (!args.TryLong(at + 1, out ignoredTime) || !args.TryDouble(at + 2, out ignoredChange))
                return SeriesErrors.Unreadable("IGNORE");
            if (ignoredTime < 0 || ignoredChange < 0) return SeriesErrors.NegativeIgnore;
        }

        settings = new SeriesSettings(retention, ignoredTime, ignoredChange, (int)chunkBytes, policy, isPlain);
        return null;
    }

    public static string? ReadPolicy(in SeriesArguments args, ReadOnlySpan<byte> keyword, ref DuplicatePolicy policy)
    {
        if (!args.Has(keyword, out int at)) return null;
        if (at + 1 == args.End) return SeriesErrors.Unreadable("DUPLICATE_POLICY");
        policy = (DuplicatePolicy)SeriesArguments.NumberOf(args[at + 1], PolicyNames);
        return policy == DuplicatePolicy.None ? SeriesErrors.UnknownPolicy : null;
    }

    /// <summary>Propagates TS.CREATE with every option, since a replica or a later start may have other defaults.</summary>
    public static void Propagate(in CommandContext call, ReadOnlySpan<byte> key, TimeSeries series)
    {
        if (!call.Services.IsPropagating) return;
        (Propagation to, SeriesSettings settings) = (call.Propagation, series.Settings);
        Span<byte> change = stackalloc byte[32];
        to.Instead(call.Db.Index, 14 + 2 * LabelReader.CountOf(series.Labels));
        to.Add("TS.CREATE"u8);
        to.Add(key);
        to.Add("RETENTION"u8);
        to.Add(settings.Retention);
        to.Add("ENCODING"u8);
        to.Add(settings.IsPlain ? "UNCOMPRESSED"u8 : "COMPRESSED"u8);
        to.Add("CHUNK_SIZE"u8);
        to.Add(settings.ChunkBytes);
        to.Add("DUPLICATE_POLICY"u8);
        to.Add(NameOf(settings.Duplicates));
        to.Add("IGNORE"u8);
        to.Add(settings.IgnoredTime);
        to.Add(change[..NumberText.Double(settings.IgnoredChange, change)]);
        to.Add("LABELS"u8);
        for (var labels = new ElementReader(series.Labels); !labels.IsAtEnd;) to.Add(labels.Bytes());
    }

    private static string? ReadLabels(in SeriesArguments args, ElementBuffer labels)
    {
        labels.Clear();
        if (!args.Has("LABELS"u8, out int at)) return null;
        for (at++; at + 1 < args.End; at += 2)
        {
            ReadOnlySpan<byte> name = args[at], value = args[at + 1];
            if (name.IsEmpty || value.IsEmpty || value.ContainsAny("(),"u8)) return SeriesErrors.Unreadable("LABELS");
            if (!TryAddLabel(labels, name, value)) return SeriesErrors.ManyLabels;
        }

        return null;
    }

    /// <summary>Adds a label, unless that exceeds a limit.</summary>
    public static bool TryAddLabel(ElementBuffer labels, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        long bytes = labels.Length + 2L * sizeof(int) + name.Length + value.Length;
        if (labels.Count == TimeSeries.MaxLabels || bytes > TimeSeries.MaxLabelBytes) return false;
        labels.Add(name);
        labels.Add(value);
        labels.EndItem();
        return true;
    }
}
