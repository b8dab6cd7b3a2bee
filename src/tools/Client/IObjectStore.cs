using System;
using System.Collections.Generic;
using System.IO;

namespace Hexad.Client;

/// <summary>The bytes of an object, and its ETag.</summary>
public sealed record StoredObject(byte[] Bytes, string Version);

/// <summary>An entry of a listing.</summary>
public readonly record struct ListedObject(string Name, long ModifiedMs);

/// <summary>A server does not take a request in this form, or its condition is false. The same request would fail again.</summary>
public sealed class RequestRefusedException(string message, Exception? cause = null) : IOException(message, cause);

/// <summary>The objects below a prefix. Every failure is an <see cref="IOException"/>, after which a change may have happened.</summary>
public interface IObjectStore : IDisposable
{
    /// <summary>Its address, without a slash at the end.</summary>
    string Address { get; }

    /// <summary>Whether a write has shown that the bucket keeps replaced and deleted objects.</summary>
    bool KeepsVersions => false;

    /// <summary>The version of an object; null if there is no such object.</summary>
    string? VersionOf(string name) => Read(name)?.Version;

    /// <summary>Returns null if there is no such object.</summary>
    StoredObject? Read(string name);

    /// <summary>Returns the new version. With <paramref name="ifVersion"/>, most servers refuse to replace any other version.</summary>
    string Write(string name, ArraySegment<byte> bytes, string? ifVersion = null);

    /// <summary>The first parts of all names that have a slash.</summary>
    IReadOnlyList<string> ListFolders();

    /// <summary>The objects whose names begin with that folder and a slash.</summary>
    IReadOnlyList<ListedObject> List(string folder);

    /// <summary>Deletes those that exist.</summary>
    void Delete(IReadOnlyCollection<string> names);
}
