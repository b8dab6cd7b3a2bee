using System;
using System.Text;
using Hexad.Core;

namespace Hexad.OneServer;

/// <summary>Replies in RESP2 and arguments, as texts in Latin-1.</summary>
internal static class ReplyText
{
    public const string Ok = "+OK\r\n", Null = "$-1\r\n", EmptyArray = "*0\r\n", Error = "-ERR\r\n";

    public static string Integer(long value) => $":{value}\r\n";

    public static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

    public static string ArrayOf(string[] texts) => $"*{texts.Length}\r\n{string.Concat(Array.ConvertAll(texts, Bulk))}";

    public static long IntegerOf(string reply) => RawReply.NumberOf(Encoding.Latin1.GetBytes(reply));

    public static string TextOf(string reply) => TextOf(Encoding.Latin1.GetBytes(reply));

    public static string TextOf(byte[] reply) => Encoding.Latin1.GetString(RawReply.TextOf(reply));

    public static string[] TextsOf(string array) => Array.ConvertAll(RawReply.ElementsOf(Encoding.Latin1.GetBytes(array)), TextOf);

    /// <summary>The value of an argument; null if it is no integer.</summary>
    public static long? NumberOf(string argument) =>
        NumberText.TryInt64(Encoding.Latin1.GetBytes(argument), out long number) ? number : null;
}
