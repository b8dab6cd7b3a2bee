using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Tools.Tests;

/// <summary>A bucket whose requests can fail before or after they have taken effect.</summary>
internal sealed class MemoryStore : IObjectStore
{
    public Dictionary<string, StoredObject> Objects { get; } = [];

    public Func<bool> Fails { get; set; } = () => false;

    public bool IsLocked { get; set; }

    public int Requests { get; private set; }

    public string Address => "s3://bucket/prefix";

    public StoredObject? Read(string name) =>
        Request(() => Objects.GetValueOrDefault(name) is { } found ? found with { Bytes = [.. found.Bytes] } : null);

    public string Write(string name, ArraySegment<byte> bytes, string? ifVersion = null) => Request(() =>
        ifVersion is null || ifVersion == Objects.GetValueOrDefault(name)?.Version
            ? (Objects[name] = new StoredObject(bytes.ToArray(), $"{Requests}")).Version
            : throw new RequestRefusedException("PreconditionFailed"));

    public IReadOnlyList<string> ListFolders() => Request(() => Objects.Keys.Select(name => name.Split('/')[0]).Distinct().ToArray());

    public IReadOnlyList<ListedObject> List(string folder) =>
        Request(() => Objects.Keys.Where(name => name.Split('/')[0] == folder).Select(name => new ListedObject(name, 0)).ToArray());

    public void Delete(IReadOnlyCollection<string> names) =>
        Request(() => IsLocked ? throw new IOException("AccessDenied") : names.Count(Objects.Remove));

    public void Dispose()
    {
    }

    private T Request<T>(Func<T> work)
    {
        Requests++;
        T result = Fails() ? throw new IOException("The request is lost.") : work();
        return Fails() ? throw new IOException("The response is lost.") : result;
    }
}
