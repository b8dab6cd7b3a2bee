using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>What a command planned, did and found, for <c>--json</c>.</summary>
public sealed class ClusterReport
{
    /// <summary>The steps of the plan.</summary>
    public List<Step> Steps { get; } = [];

    /// <summary>The number of finished steps.</summary>
    public int DoneSteps { get; set; }

    /// <summary>What the command found: nodes, replies, problems. Each is an object with these fields.</summary>
    public List<IReadOnlyList<(string Name, object? Value)>> Results { get; } = [];

    /// <summary>All findings, with the notes; null if the command has made no diagnosis.</summary>
    public IReadOnlyList<Finding>? Findings { get; set; }

    /// <summary>The warnings.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>What the command loses, or has refused to lose.</summary>
    public List<Loss> Losses { get; } = [];

    /// <summary>The command that accepts the losses which this one has refused.</summary>
    public string? NextCommand { get; set; }

    /// <summary>The errors.</summary>
    public List<ClusterError> Errors { get; } = [];

    /// <summary>Whether the last question has got another answer than "yes", or none.</summary>
    public bool WasDeclined { get; set; }

    /// <summary>The member <c>error</c>, which the document of a machine's verb has after a failure.</summary>
    public (string Code, string Message)? Failure { get; set; }

    /// <summary>The errors as one line for a status, each once.</summary>
    public string ErrorLine => string.Join(' ', Errors.Select(static error => error.Line).Distinct());

    /// <summary>Adds a result, for a command that has several kinds of them.</summary>
    public void Add(string kind, params (string Name, object? Value)[] facts) => Results.Add([("kind", kind), .. facts]);

    /// <summary>Writes the document: one line, in UTF-8.</summary>
    public string Write(string command, bool isDryRun, int exitCode)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            json.WriteString("command", command);
            json.WriteBoolean("ok", exitCode == 0);
            json.WriteBoolean("dry_run", isDryRun);
            json.WriteStartArray("plan");
            foreach (Step step in Steps) Object(json, [("action", step.Action), ("text", step.Text), .. step.Facts]);
            json.WriteEndArray();
            json.WriteNumber("done_steps", DoneSteps);
            json.WriteStartArray("result");
            foreach (IReadOnlyList<(string, object?)> result in Results) Object(json, result);
            json.WriteEndArray();
            Texts(json, "warnings", Warnings);
            Texts(json, "errors", Errors.Select(static error => $"{error}"));
            if (Failure is var (code, message))
            {
                json.WritePropertyName("error");
                Object(json, [("code", code), ("message", message)]);
            }

            if (Losses.Count > 0) WriteLosses(json);
            if (Findings is not null) FindingJson.Write(json, Findings);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(stream.ToArray());
    }

    private void WriteLosses(Utf8JsonWriter json)
    {
        json.WriteStartArray("losses");
        foreach ((LossCode code, string description, string option, bool isAccepted) in Losses)
            Object(json, [("code", Codes.Of(code)), ("description", description), ("option", option), ("accepted", isAccepted)]);
        json.WriteEndArray();
        if (NextCommand is not null) json.WriteString("next_command", NextCommand);
    }

    private static void Object(Utf8JsonWriter json, IReadOnlyList<(string Name, object? Value)> facts)
    {
        json.WriteStartObject();
        foreach ((string name, object? value) in facts)
        {
            switch (value)
            {
                case null: json.WriteNull(name); break;
                case bool flag: json.WriteBoolean(name, flag); break;
                case int number: json.WriteNumber(name, number); break;
                case long number: json.WriteNumber(name, number); break;
                case IEnumerable<string> texts: Texts(json, name, texts); break;
                default: json.WriteString(name, value.ToString()); break;
            }
        }

        json.WriteEndObject();
    }

    private static void Texts(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (string text in texts) json.WriteStringValue(text.Trim());
        json.WriteEndArray();
    }
}
