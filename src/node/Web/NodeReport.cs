using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Migration;
using Hexad.Searching;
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
    private const int MaxSearchedSlowCalls = 128;
    private const int RecentSamples = 2;
    private const int MaxTextLength = 200;

    // Nodes send these to each other. An operator finds them with SLOWLOG GET.
    private static readonly string[] NodeCommands =
        ["RESTORE-ASKING ", "RESTORE-PART ", "CLUSTER SYNCSLOTS ", "CLUSTER REPORT ", "CLUSTER CALLS ", "PSYNC ", "REPLCONF "];
    private static readonly UTF8Encoding utf8 = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>The report of this node. Slow calls show what other clients have sent, which needs the right to CLUSTER REPORT.</summary>
    public static string Of(
        NodeState node, ServingModule serving, ClusterModule? cluster, SlotMigrations? slotMigrations, WebModule web,
        bool withSlowCalls = true) => Write(json =>
    {
        IInfoSections info = web.Info();
        Write(json, FiguresText.Of(info, node, cluster));
        json.WriteNumber("at", node.Now.Wall.Value);
        json.WriteNumber("webPort", node.Options.MetricsPort);
        json.WriteNumber("clientCommandsPerSecond", node.Statistics.ClientCommandsPerSecond);
        json.WriteNumber("applicationCallsPerSecond", node.Statistics.ApplicationCallsPerSecond);
        json.WriteNumber("applicationConnections", ApplicationConnections(serving.Sessions));
        web.History.Write(json, RecentSamples);
        Write(json, "slow", withSlowCalls ? SlowCalls(serving) : []);
        Write(json, "hot", HotKeys(serving));
        Write(json, "indexes", Indexes(info));
        json.WriteBoolean("countsHotKeys", serving.Observer.HotKeys.Rates is not null);
        if (cluster is not { IsStarted: true }) return;
        json.WriteString("usersDigest", web.Digests.OfUsers);
        json.WriteString("optionsDigest", web.Digests.OfOptions);
        Write(json, "events", Events(cluster));
        Write(json, "groups", Groups(cluster));
        Write(json, "moves", MoveReport.Running(node, slotMigrations!, cluster.Machine));
        Write(json, "endedMoves", MoveReport.Ended(node, slotMigrations!));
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

    // A forwarded client counts on the node to which it has connected, and a relayed one on the primary.
    private static int ApplicationConnections(SessionTable sessions) =>
        sessions.All.Count(session => !session.IsForwarded && !session.IsOfNode && !sessions.MayBeMachineTool(session));

    private static IEnumerable<(string, object)[]> SlowCalls(ServingModule serving)
    {
        CommandLog log = serving.Observer.SlowLog;
        for (int i = 0, shown = 0; i < Math.Min(log.Count, MaxSearchedSlowCalls) && shown < MaxSlowCalls; i++)
        {
            LoggedCall call = log.Latest(i);
            if (call.IsInternal) continue;
            string text = Text(call);
            if (Array.Exists(NodeCommands, command => (text + " ").StartsWith(command, StringComparison.OrdinalIgnoreCase))) continue;
            shown++;
            yield return [("id", call.Id), ("at", call.UnixSeconds * 1000), ("us", call.Amount), ("call", text)];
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

    /// <summary>The name of an index as valid text of a limited length. Different names stay different.</summary>
    internal static string NameOf(IndexReport index)
    {
        var text = new StringBuilder();
        byte[] name = LosslessUtf8.GetBytes(index.Name);
        Append(text, name);
        return name.Length <= MaxTextLength ? text.ToString() : $"{text}{Crc64.Continue(0, name):x16}";
    }

    private static IEnumerable<(string, object)[]> Indexes(IInfoSections info)
    {
        foreach (IndexReport index in info.Indexes)
        {
            yield return
            [
                ("name", NameOf(index)), ("on", index.IsJson ? "JSON" : "hashes"), ("documents", index.Documents), ("bytes", index.Bytes),
                ("percent", (long)(index.Progress * 100)), ("failures", index.Failures),
            ];
        }
    }

    private static IEnumerable<(string, object)[]> Groups(ClusterModule cluster)
    {
        foreach ((KeyGroup group, long keys, long bytes, long calls) in cluster.KeyGroups.Uses())
        {
            yield return
            [
                ("name", group.Name), ("prefixes", group.PrefixText), ("slot", (long)group.Slot.Value), ("keys", keys), ("bytes", bytes),
                ("calls", calls),
            ];
        }
    }

    private static IEnumerable<(string, object)[]> Events(ClusterModule cluster)
    {
        foreach ((UnixMs at, string text, EventKind kind) in cluster.Events.All)
            yield return [("at", at.Value), ("text", text), ("kind", kind)];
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

    private static void Append(StringBuilder text, ReadOnlySpan<byte> argument)
    {
        // The slow log cuts a long argument at any byte, and appends how many are left.
        int cut = argument.EndsWith(" more bytes)"u8) ? argument.LastIndexOf("... ("u8) : -1;
        int length = Math.Min(cut < 0 ? argument.Length : cut, MaxTextLength);
        if (length == argument.Length) text.Append(ShownText.OfArgument(argument));
        else text.Append(ShownText.OfArgument(ShownText.WholeCharacters(argument[..length]))).Append('…');
    }

    private static string Shorten(StringBuilder text) => text.Length <= MaxTextLength ? text.ToString()
        : text.ToString(0, char.IsLowSurrogate(text[MaxTextLength]) ? MaxTextLength - 1 : MaxTextLength) + "…";
}
