// A C++ coroutine with a result. It lets a protocol of many rounds read from top to bottom.
//
// A task runs from its call until it has to wait, and goes on when StepCalls resumes it. There is
// no thread and no scheduler, so a simulation stays repeatable. Destroying a task ends it where it
// is. A task outlives its call, so what its reference parameters name must outlive the task.
//
// g++ miscompiles tasks unless .ci/units.cmake finds them, so a task belongs in a source.
#pragma once

#include <coroutine>
#include <cstdlib>
#include <optional>
#include <utility>

namespace cartwheel::server {

// The language prescribes the names in small letters.
// NOLINTBEGIN(readability-identifier-naming, readability-convert-member-functions-to-static)
template <typename Result>
class [[nodiscard]] Task {
 public:
  struct promise_type;
  using Handle = std::coroutine_handle<promise_type>;
  struct ResumesCaller : std::suspend_always {
    std::coroutine_handle<> await_suspend(Handle task) noexcept { return task.promise().caller; }
  };
  struct promise_type {
    promise_type() = default;  // an aggregate would be filled with the task's arguments

    Task get_return_object() { return Task(Handle::from_promise(*this)); }
    std::suspend_never initial_suspend() { return {}; }
    ResumesCaller final_suspend() noexcept { return {}; }
    void return_value(const Result& value) { result.emplace(value); }
    void return_value(Result&& value) { result.emplace(std::move(value)); }
    void unhandled_exception() { std::abort(); }

    std::optional<Result> result;
    std::coroutine_handle<> caller = std::noop_coroutine();
  };

  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  Task& operator=(Task&&) = delete;
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool is_done() const { return handle_.done(); }
  Result Take() { return *std::move(handle_.promise().result); }

  bool await_ready() const { return is_done(); }
  void await_suspend(std::coroutine_handle<> caller) { handle_.promise().caller = caller; }
  Result await_resume() { return Take(); }

 private:
  explicit Task(Handle handle) : handle_(handle) {}

  Handle handle_;
};

// Suspends the task that awaits it, and leaves the task's handle in `*place`.
struct SuspendInto : std::suspend_always {
  explicit SuspendInto(std::coroutine_handle<>& in) : place(&in) {}
  void await_suspend(std::coroutine_handle<> task) const { *place = task; }

  std::coroutine_handle<>* place;
};
// NOLINTEND(readability-identifier-naming, readability-convert-member-functions-to-static)

}  // namespace cartwheel::server
