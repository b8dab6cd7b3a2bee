using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The member <c>findings</c> in the JSON of <c>doctor</c> and of <c>hexad status</c>.</summary>
public static class FindingJson
{
    public static void Write(Utf8JsonWriter json, IEnumerable<Finding> findings)
    {
        json.WriteStartArray("findings");
        foreach (Finding found in findings)
        {
            json.WriteStartObject();
            foreach ((string name, string value) in found.Labels) json.WriteString(name, value);
            if (found.Follows is { } cause) json.WriteString("follows", Codes.Of(cause));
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

    /// <summary>Reads findings, also those of a later release. A command that this one cannot represent becomes prose.</summary>
    /// <param name="document">The object that has the member.</param>
    /// <param name="commands">Writes the commands anew.</param>
    /// <param name="machine">Where they have to be run; null for this machine.</param>
    public static List<Finding> Read(JsonElement document, CommandText commands, string? machine) =>
    [
        .. document.GetProperty("findings").EnumerateArray().Select(found => new Finding(
            Codes.Parse<Severity>(TextOf(found, "severity")) ?? Severity.Risk,
            Codes.Parse<FindingCode>(TextOf(found, "code")) ?? FindingCode.OfLaterRelease,
            TextOf(found, "subject"), TextOf(found, "problem"), TextOf(found, "reason"), ReadRemedy(found, commands, machine))),
    ];

    private static string TextOf(JsonElement parent, string name) => parent.GetProperty(name).GetString() ?? "";

    private static Remedy ReadRemedy(JsonElement found, CommandText commands, string? machine)
    {
        Remedy remedy = machine is null ? "" : $"On {machine}: ";
        string rest = TextOf(found, "remedy");
        foreach (JsonElement written in found.GetProperty("commands").EnumerateArray())
        {
            if (ReadCommand(written, commands) is not { } command) continue;
            if (rest.Split(TextOf(written, "text"), 2) is not [var before, var after]) continue;
            remedy += before + (command with { Machine = written.GetProperty("machine").GetString() ?? machine });
            rest = after;
        }

        return remedy + rest;
    }

    private static AdvisedCommand? ReadCommand(JsonElement written, CommandText commands)
    {
        if (Codes.Parse<Precondition>(TextOf(written, "condition")) is not { } condition) return null;
        string[] Texts(string name) => [.. written.GetProperty(name).EnumerateArray().Select(static text => $"{text}")];
        Argument[] placeholders = [.. Enum.GetValues<Placeholder>().Where(it => Texts("placeholders").Contains(Argument.TextOf(it)))];
        Argument[] arguments =
            [.. Texts("arguments").Select(value => Array.Find(placeholders, it => it.Value == value) ?? commands.Quoted(value))];
        AdvisedCommand? command = Codes.Parse<CommandProgram>(TextOf(written, "program")) switch
        {
            CommandProgram.Machine => commands.ForMachine(TextOf(written, "verb"), arguments),
            CommandProgram.Cluster => commands.ForCluster(TextOf(written, "verb"), arguments),
            // The document has no field for the address of any other.
            CommandProgram.Node when CommandText.Verbs.ForClientPort(TextOf(written, "verb"), arguments).Text == TextOf(written, "text") =>
                commands.ForClientPort(TextOf(written, "verb"), arguments),
            _ => null,
        };
        return command?.If(condition, TextOf(written, "subject"));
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
