using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>A place of a document with the way to it, so that a path can name it.</summary>
internal sealed class JsonSpot(JsonPlace place, JsonSpot? parent = null, int position = 0)
{
    public JsonPlace Place => place;

    public JsonValue Value => place.Value;

    public JsonSpot? Parent => parent;

    public int Position => position;

    /// <summary>The name of a member; empty for anything else.</summary>
    public ReadOnlySpan<byte> Name => parent is { Value.IsMap: true } ? parent.Place.Value.Items[2 * position].Text : default;

    public JsonSpot Child(int at) => new(place.Child(at), this, at);

    /// <summary>Whether one of the arrays and objects around it is among these places.</summary>
    public bool IsWithin(HashSet<nint> places) => parent is not null && (places.Contains(parent.Place.Id) || parent.IsWithin(places));

    /// <summary>Its JSONPath; with a name, that of a new member of this object.</summary>
    public byte[] ToPath(byte[]? member = null)
    {
        List<byte> path = [];
        AddTo(path);
        if (member is not null) AddName(path, member);
        return [.. path];
    }

    private static void AddName(List<byte> path, ReadOnlySpan<byte> name)
    {
        path.AddRange("[\""u8);
        foreach (byte character in name)
        {
            if (character is (byte)'"' or (byte)'\\') path.Add((byte)'\\');
            path.Add(character);
        }

        path.AddRange("\"]"u8);
    }

    private void AddTo(List<byte> path)
    {
        parent?.AddTo(path);
        if (parent is null) path.Add((byte)'$');
        else if (parent.Value.IsMap) AddName(path, Name);
        else path.AddRange(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"[{position}]")));
    }
}
