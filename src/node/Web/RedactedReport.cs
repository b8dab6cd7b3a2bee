using System.Text.Json;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// Takes the keys and values out of a <see cref="NodeReport"/>. It works on the text, since the report of another node serves all viewers.
/// </summary>
internal static class RedactedReport
{
    private const string Mark = "(redacted)";

    /// <summary>The report as this user may see it. Null is a node.</summary>
    public static string For(SessionUser? user, string report) => user?.MayReadAllData != false ? report : NodeReport.Write(json =>
    {
        using var document = JsonDocument.Parse(report);
        foreach (JsonProperty part in document.RootElement.EnumerateObject())
        {
            if (part.Name is "slow" or "hot") WriteList(json, part);
            else part.WriteTo(json);
        }
    });

    private static void WriteList(Utf8JsonWriter json, JsonProperty list)
    {
        if (list.Value.ValueKind != JsonValueKind.Array) return;
        json.WriteStartArray(list.Name);
        int number = 0;
        foreach (JsonElement item in list.Value.EnumerateArray())
        {
            if (item.ValueKind != JsonValueKind.Object) continue;
            json.WriteStartObject();
            foreach (JsonProperty field in item.EnumerateObject())
            {
                // The page tells its rows of hot keys apart by their names.
                if (field.Name == "key") json.WriteString(field.Name, $"{Mark} {++number}");
                else if (field.Name == "call" && $"{field.Value}".Split(' ', 2) is [var command, _])
                    json.WriteString(field.Name, $"{command} {Mark}");
                else field.WriteTo(json);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
