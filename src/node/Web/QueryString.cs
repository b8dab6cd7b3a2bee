using System;
using System.Net;
using System.Text;

namespace Hexad.Web;

/// <summary>The parameters of a URL: <c>db=0&amp;find=a%20b</c>.</summary>
internal readonly struct QueryString(string text)
{
    /// <summary>The bytes of a parameter; null if it is missing.</summary>
    public byte[]? BytesOf(string name)
    {
        string? pair = Array.Find(text.Split('&'), pair => pair.StartsWith(name + "=", StringComparison.Ordinal));
        if (pair is null) return null;
        byte[] encoded = Encoding.Latin1.GetBytes(pair);
        return WebUtility.UrlDecodeToBytes(encoded, name.Length + 1, encoded.Length - name.Length - 1);
    }

    /// <summary>The text of a parameter; empty if it is missing.</summary>
    public string this[string name] => Encoding.UTF8.GetString(BytesOf(name) ?? []);
}
