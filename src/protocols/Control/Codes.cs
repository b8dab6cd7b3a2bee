using System;
using System.Text.Json;

namespace Hexad.Control;

/// <summary>The names by which programs know the values of an enum, in JSON, INFO and metrics: <c>node-absent</c>.</summary>
public static class Codes
{
    public static string Of<T>(T value) where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    /// <summary>Null for a code that this release does not have.</summary>
    public static T? Parse<T>(string? code) where T : struct, Enum
    {
        foreach (T value in Enum.GetValues<T>())
        {
            if (Of(value) == code) return value;
        }

        return null;
    }
}
