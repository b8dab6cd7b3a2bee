using System;
using System.Collections.Generic;
using System.IO;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Migration;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Bus;

namespace Hexad.Web;

/// <summary>
/// What a node tells the dashboard about itself, as JSON. The dashboard of another node gets it with CLUSTER REPORT. Of a server that does
/// not have this command, only the figures of INFO are known.
/// </summary>
public static class NodeReport
{
    /// <summary>The number of parts into which all slots are divided to show their load.</summary>
    private const int SlotGroups = 256;

    private const int MaxSlowCalls = 10;
    private const int MaxTextLength = 200;
    private static readonly UTF8Encoding utf8 = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>The report of this node. Slow calls show what other clients have sent, which needs the right to CLUSTER REPORT.</summary>
    public static string Of(
        NodeState node, ServingModule serving, ClusterModule? cluster, SlotMigrations? slotMigrations, WebModule web,
        bool withSlowCalls = true) => Write(json =>
    {
        var figures = new FiguresText();
        IInfoSections info = web.Info();
        foreach (string section in FiguresText.Sections) info.Write(figures, section);
        Write(json, figures);
        Write(json, "slow", withSlowCalls ? SlowCalls(serving) : []);
        Write(json, "hot", HotKeys(serving));
        json.WriteBoolean("countsHotKeys", serving.Observer.HotKeys.Rates is not null);
        if (cluster is not { IsStarted: true }) return;
        Write(json, "events", Events(cluster));
        Write(json, "moves", Moves(slotMigrations, cluster.Machine));
        if (cluster.Machine.Myself.ServesSlots) Load(json, node, cluster.Machine.Myself.Slots);
    });

    /// <summary>The report of a server of which only INFO is known.</summary>
    public static string Of(string info) => Write(json => Write(json, FiguresText.Read(info)));

    /// <summary>Writes an object.</summary>
    public static string Write(Action<Utf8JsonWriter> content)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            content(json);
            json.WriteEndObject();
        }

        return utf8.GetString(bytes.GetBuffer(), 0, (int)bytes.Length);
    }

    private static void Write(Utf8JsonWriter json, FiguresText figures)
    {
        json.WriteStartObject("figures");
        foreach ((string name, string value) in figures.All) json.WriteString(name, value);
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, string name, IEnumerable<(string Name, object Value)[]> objects)
    {
        json.WriteStartArray(name);
        foreach ((string Name, object Value)[] fields in objects)
        {
            json.WriteStartObject();
            foreach ((string field, object value) in fields)
            {
                if (value is long number) json.WriteNumber(field, number);
                else json.WriteString(field, value.ToString());
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static IEnumerable<(string, object)[]> SlowCalls(ServingModule serving)
    {
        CommandLog log = serving.Observer.SlowLog;
        for (int i = 0; i < Math.Min(log.Count, MaxSlowCalls); i++)
        {
            LoggedCall call = log.Latest(i);
            yield return [("id", call.Id), ("at", call.UnixSeconds * 1000), ("us", call.Amount), ("call", Text(call))];
        }
    }

    private static string Text(in LoggedCall call)
    {
        var text = new StringBuilder();
        for (var arguments = new ElementReader(call.Arguments); !arguments.IsAtEnd && text.Length < MaxTextLength;)
        {
            if (text.Length > 0) text.Append(' ');
            Append(text, arguments.Bytes());
        }

        return Shorten(text);
    }

    private static IEnumerable<(string, object)[]> HotKeys(ServingModule serving)
    {
        if (serving.Observer.HotKeys.Rates is not { } rates) yield break;
        (TopKey[] keys, int seconds) = rates.Last;
        foreach (TopKey key in keys)
        {
            var text = new StringBuilder();
            Append(text, key.Key);
            yield return [("key", Shorten(text)), ("db", (long)key.Database), ("perSecond", key.Sum / seconds)];
        }
    }

    private static IEnumerable<(string, object)[]> Events(ClusterModule cluster)
    {
        foreach ((UnixMs at, string text) in cluster.Events.All) yield return [("at", at.Value), ("text", text)];
    }

    private static IEnumerable<(string, object)[]> Moves(SlotMigrations? slotMigrations, ClusterMachine machine)
    {
        foreach (SlotTask task in slotMigrations!.Tasks)
        {
            if (task.IsOver) continue;
            yield return [("slots", task.Slots.Describe(' ')), ("from", task.Source), ("to", task.Target), ("state", task.State)];
        }

        for (int slot = 0; machine.Slots.IsMoving && slot < SlotIndex.Count; slot++)
        {
            if (machine.Slots.MigratingTo(slot) is { } target)
                yield return [("slots", (long)slot), ("from", machine.Myself.Id), ("to", target.Id), ("state", "KeyByKey")];
        }
    }

    private static void Load(Utf8JsonWriter json, NodeState node, SlotSet slots)
    {
        const int size = SlotIndex.Count / SlotGroups;
        long[] keys = new long[SlotGroups];
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            keys[slot / size] += node.Databases.CountInSlot(new SlotIndex((ushort)slot));
        json.WriteStartArray("keys");
        foreach (long number in keys) json.WriteNumberValue(number);
        json.WriteEndArray();
    }

    // Quotes only what would be unclear without them.
    private static void Append(StringBuilder text, ReadOnlySpan<byte> argument)
    {
        if (argument.Length > MaxTextLength) argument = argument[..MaxTextLength];
        bool isPlain = argument.Length > 0 && argument.IndexOfAnyExceptInRange((byte)'!', (byte)'~') < 0
            && argument.IndexOfAny((byte)'"', (byte)'\\') < 0;
        if (isPlain) text.Append(Encoding.ASCII.GetString(argument));
        else QuotedText.Append(text, argument);
    }

    private static string Shorten(StringBuilder text) =>
        text.Length <= MaxTextLength ? text.ToString() : text.ToString(0, MaxTextLength) + "…";
}
