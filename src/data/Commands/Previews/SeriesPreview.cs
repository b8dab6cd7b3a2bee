using System;
using System.Globalization;
using System.Text;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>A time series as a chart, and as a table from the newest sample on. A position is the timestamp of the row before.</summary>
internal static class SeriesPreview
{
    private const int ChartPoints = 120, ChartChunks = 8192, LabelChars = 1024;

    public static void Fill(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        var series = new TimeSeries(entry.Root);
        SampleReader reader = new SampleReader(db.Collections.Memory).Open(series);
        if (series.Settings.Retention > 0) page.Fact("Retention in ms", series.Settings.Retention);
        if (!series.Labels.IsEmpty) page.Facts.Add(("Labels", TextOf(series.Labels)));
        page.Columns = ["Timestamp", "UTC", "Value"];
        if (series.IsEmpty) return;
        Draw(page, reader, series.LastTime);
        long time = from.IsEmpty ? long.MaxValue : (long)Math.Min(from[0] - 1, long.MaxValue);
        for (; reader.SeekBackward(time); time = reader.FirstTime - 1)
        {
            ReadOnlySpan<Sample> samples = Sample.Between(reader.Samples, 0, time);
            for (int i = samples.Length - 1; i >= 0; i--)
            {
                if (page.IsFull)
                {
                    page.Next = [(ulong)samples[i].Time + 1];
                    return;
                }

                page.AddNumber(samples[i].Time);
                page.Add(DateOf(samples[i].Time));
                page.AddScore(samples[i].Value);
            }
        }
    }

    // Of a series with millions of samples, it shows the newest chunks.
    private static void Draw(ValuePage page, SampleReader reader, long last)
    {
        long before = last;
        for (int i = 0; i < ChartChunks && reader.SeekBackward(before); i++) before = reader.FirstTime - 1;
        long first = reader.SampleFrom(before + 1)!.Value.Time;
        var buckets = new Buckets((last - first) / ChartPoints + 1, first);
        for (TimeBucket bucket = buckets.Around(first); ; bucket = buckets.Around(bucket.End))
        {
            Totals totals = reader.TotalsOf(bucket.Start, bucket.Last);
            double mean = totals.ValueOf(Aggregator.Avg);
            if (double.IsFinite(mean)) page.Chart.Add(new ChartPoint(totals.First.Time, totals.Values.Min, mean, totals.Values.Max));
            if (bucket.Last >= last) return;
        }
    }

    private static string DateOf(long time) => time > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        ? "after 9999"
        : DateTimeOffset.FromUnixTimeMilliseconds(time).ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);

    private static string TextOf(ReadOnlySpan<byte> labels)
    {
        var text = new StringBuilder();
        for (var label = new LabelReader(labels); label.MoveNext();)
        {
            if (text.Length > 0) text.Append(", ");
            if (text.Length + label.Name.Length + label.Value.Length > LabelChars) return text.Append('…').ToString();
            text.Append(Encoding.UTF8.GetString(label.Name)).Append('=').Append(Encoding.UTF8.GetString(label.Value));
        }

        return text.ToString();
    }
}
