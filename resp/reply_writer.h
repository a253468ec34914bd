// Writes RESP2 or RESP3 replies at the end of a string.
//
// Callers say what they mean (a map, a null, a double); the writer picks the bytes that the
// client's protocol version has for it, as Redis does (a RESP3 map is a flat array in RESP2, a
// double a bulk string, ...). Aggregates are announced with their length and followed by that many
// values.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace cartwheel::resp {

enum class Protocol : uint8_t { kResp2 = 2, kResp3 = 3 };

class ReplyWriter {
 public:
  ReplyWriter(std::string& out, Protocol protocol) : out_(out), protocol_(protocol) {}

  Protocol protocol() const { return protocol_; }
  size_t size() const { return out_.size(); }
  // Takes back what was written while the string grew from one size to another.
  void TakeBack(size_t from, size_t to) {
    out_.erase(from, to - from);
    scalar_ = {};
  }

  // Puts what `write` writes before the bytes from `at` on: the head of an aggregate whose length
  // was not known.
  void InsertAt(size_t at, const auto& write) {
    std::string head;
    ReplyWriter writer(head, protocol_);
    write(writer);
    out_.insert(at, head);
    scalar_ = {};
  }

  void Ok() { out_.append("+OK\r\n", 5); }
  void SimpleString(std::string_view text);  // must hold no CR or LF
  // `text` starts with its error code ("ERR ...", "WRONGTYPE ..."); CR and LF become spaces.
  void Error(std::string_view text);
  void Integer(int64_t value);
  void Bulk(std::string_view bytes);  // which are no part of the string that it writes to
  // Writes a bulk string, and returns its bytes for the caller to fill before the next call.
  std::span<char> BulkToFill(size_t size);
  void BulkInteger(int64_t value);  // as a bulk string of its digits
  void Verbatim(std::string_view text,
                std::string_view format);   // format: "txt" or "mkd"; RESP2: a bulk string
  void Double(double value);                // RESP2: a bulk string, 17 significant digits
  void Boolean(bool value);                 // RESP2: 1 or 0
  void BigNumber(std::string_view digits);  // RESP2: a bulk string
  void Null();                              // RESP2: a null bulk string ($-1)
  void NullArray();                         // RESP2: *-1; RESP3: _
  void Array(size_t length);
  void Map(size_t pairs);    // RESP2: an array of 2 * pairs
  void Set(size_t length);   // RESP2: an array
  void Push(size_t length);  // RESP2: an array

  // A reply that was written elsewhere for the same protocol.
  void Raw(std::string_view reply) { out_.append(reply); }

  // What this writer has written from `begin` on, if that is one error, null or integer. So a
  // caller can tell what a reply says without reading its bytes.
  struct Scalar {
    enum class Kind : uint8_t { kOther, kError, kNull, kInteger };
    Kind kind = Kind::kOther;
    int64_t integer = 0;
  };
  Scalar ScalarAt(size_t begin) const { return begin == scalar_at_ ? scalar_ : Scalar{}; }

 private:
  void Note(Scalar scalar) {
    scalar_ = scalar;
    scalar_at_ = out_.size();
  }
  bool resp3() const { return protocol_ == Protocol::kResp3; }
  void Header(char kind, int64_t number);  // a line: its type byte and a number

  std::string& out_;
  Protocol protocol_;
  Scalar scalar_;  // the last one
  size_t scalar_at_ = 0;
};

}  // namespace cartwheel::resp
