using System;
using System.Linq;
using System.Text.Json;
using Hexad.Core;

namespace Hexad.Web;

/// <summary>The report of another node, as the page gets it.</summary>
internal static class ReceivedReport
{
    public static PeerFault Unreadable { get; } = PeerFault.Unreadable("Its report cannot be read.");

    /// <summary>Checks a report. Null if it cannot be read.</summary>
    public static string? Read(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            bool isSound = !document.RootElement.TryGetProperty("events", out JsonElement events)
                || events.EnumerateArray().All(static item => item.ValueKind == JsonValueKind.Object);
            return isSound ? text : null;
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
