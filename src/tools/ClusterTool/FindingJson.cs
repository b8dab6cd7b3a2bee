using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The member <c>findings</c> in the JSON of <c>doctor</c> and of <c>hexad status</c>.</summary>
internal static class FindingJson
{
    public static void Write(Utf8JsonWriter json, IEnumerable<Finding> findings)
    {
        json.WriteStartArray("findings");
        foreach (Finding found in findings)
        {
            json.WriteStartObject();
            foreach ((string name, string value) in found.Labels) json.WriteString(name, value);
            json.WriteString("problem", found.Problem);
            json.WriteString("reason", found.Reason);
            json.WriteString("remedy", found.Remedy.Text);
            json.WriteStartArray("commands");
            foreach (AdvisedCommand command in found.Remedy.Commands) Write(json, command);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, AdvisedCommand command)
    {
        json.WriteStartObject();
        json.WriteString("program", Codes.Of(command.Program));
        json.WriteString("verb", command.Verb);
        Write(json, "arguments", command.Arguments.Select(static argument => argument.Value));
        Write(json, "placeholders", command.Placeholders.Select(Argument.TextOf));
        json.WriteString("machine", command.Machine);
        json.WriteString("condition", Codes.Of(command.Condition));
        json.WriteString("subject", command.Subject);
        json.WriteString("text", command.Text);
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, string name, IEnumerable<string> values)
    {
        json.WriteStartArray(name);
        foreach (string value in values) json.WriteStringValue(value);
        json.WriteEndArray();
    }
}
