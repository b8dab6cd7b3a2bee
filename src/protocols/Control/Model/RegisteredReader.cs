using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>A backup or standby that the cluster remembers, from INFO facts. Times are Unix times, and 0 for never.</summary>
public sealed record RegisteredReader(
    string Kind, string Id, string Stream, string Position, long IdleMs, long RestorableUntilMs, long UploadedAtMs, string Name)
{
    public bool IsBackup => Kind == "backup";

    public static IEnumerable<RegisteredReader> AllOf(InfoFields info)
    {
        for (int i = 0; info.List($"facts_reader{i}") is [_, ..] pairs; i++)
        {
            string Text(string name) => pairs.Select(static pair => pair.Split('=', 2)).FirstOrDefault(pair => pair[0] == name)?[^1] ?? "";
            long Number(string name) => InfoFields.NumberIn(Text(name)) ?? 0;
            yield return new RegisteredReader(Text("kind"), Text("id"), Text("stream"), Text("position"), Number("idle_ms"),
                Number("restorable_until_ms"), Number("uploaded_at_ms"), Text("name"));
        }
    }
}
