using System;
using System.Linq;
using System.Text.Json;
using Hexad.Core;

namespace Hexad.Web;

/// <summary>The report of another node, as the page gets it.</summary>
internal static class ReceivedReport
{
    public static PeerFault Unreadable { get; } = PeerFault.Unreadable("Its report cannot be read.");

    /// <summary>Checks a report, and gives the events of an older node their kinds. Null if it cannot be read.</summary>
    public static string? Read(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            JsonElement report = document.RootElement;
            bool lacksKinds = report.TryGetProperty("events", out JsonElement events)
                && events.EnumerateArray().Any(static item => !item.TryGetProperty("kind", out _));
            return lacksKinds ? NodeReport.Write(json => WriteWithKinds(json, report, events)) : text;
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static void WriteWithKinds(Utf8JsonWriter json, JsonElement report, JsonElement events)
    {
        foreach (JsonProperty field in report.EnumerateObject().Where(static field => !field.NameEquals("events"))) field.WriteTo(json);
        json.WriteStartArray("events");
        foreach (JsonElement item in events.EnumerateArray())
        {
            json.WriteStartObject();
            foreach (JsonProperty field in item.EnumerateObject()) field.WriteTo(json);
            if (item.TryGetProperty("text", out JsonElement text))
                json.WriteString("kind", ForeignText.KindOfEvent(text.GetString() ?? "").ToString());
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
